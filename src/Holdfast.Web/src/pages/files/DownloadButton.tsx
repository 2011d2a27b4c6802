import { Button, Menu, Tooltip, VisuallyHidden } from "@mantine/core";
import { IconDownload } from "@tabler/icons-react";
import type { ReactNode } from "react";
import { useFileRole } from "../../api/account";
import { holdfast } from "../../api/holdfast";
import { useHasRole } from "../../api/session";
import { ActionButton } from "../../components/ActionButton";
import { useAction } from "../../components/useAction";
import { placeQuery, type Place } from "../../formatting/places";

interface Props {
  readonly place: Place;
  readonly isDirectory: boolean;
  /** Whether the place is in a source, and is read from its copies. */
  readonly isSaved?: boolean;
  readonly size?: string;
}

/** Downloads a file as it is, or a directory as an archive. */
export function DownloadButton({ place, isDirectory, isSaved = false, size = "sm" }: Props): ReactNode {
  const role = useFileRole();
  const may = useHasRole(role);
  const query = { store: place.store, ...placeQuery(place), ...(isSaved && { saved: true }) };
  // The browser says nothing of why a download is refused, so it is asked for first.
  const start = useAction({
    act: async (format: "zip" | "tar" | undefined) => {
      const download = { ...query, ...(format !== undefined && { format }) };
      await holdfast.files.checkDownload(download);
      window.location.assign(holdfast.files.downloadAddress(download));
    },
    changes: [],
  });
  const about = place.path === "" ? place.store : place.path;
  const icon = <IconDownload size={size === "xs" ? 15 : 17} />;
  if (!isDirectory)
    return (
      <ActionButton needs={role} size={size} leftSection={icon} about={about} loading={start.isPending} onClick={() => start.mutate(undefined)}>
        Download
      </ActionButton>
    );
  const button = (
    <Button variant="default" size={size} leftSection={icon} loading={start.isPending} aria-disabled={!may || undefined} data-disabled={!may || undefined}>
      Download<VisuallyHidden> {about}</VisuallyHidden>
    </Button>
  );
  if (!may) return <Tooltip label="Requires the role operator">{button}</Tooltip>;
  return (
    <Menu position="bottom-end">
      <Menu.Target>{button}</Menu.Target>
      <Menu.Dropdown>
        <Menu.Item onClick={() => start.mutate("zip")}>As .zip</Menu.Item>
        <Menu.Item onClick={() => start.mutate("tar")}>As .tar (keeps owners and all names)</Menu.Item>
      </Menu.Dropdown>
    </Menu>
  );
}
