import { Button, Checkbox } from "@mantine/core";
import { useDisclosure } from "@mantine/hooks";
import { IconArrowBackUp, IconTrashOff } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";
import { useState, type ReactNode } from "react";
import { holdfast } from "../../api/holdfast";
import type { FileRow } from "../../api/model";
import { useHasRole } from "../../api/session";
import { ErrorNotice } from "../../components/ErrorNotice";
import layout from "../../components/layout.module.css";
import { FileLink } from "../../components/links";
import { Loading } from "../../components/Loading";
import { Notice } from "../../components/Notice";
import { RelativeTime } from "../../components/RelativeTime";
import { RestoreDialog } from "../../components/RestoreDialog";
import { Table, type Column } from "../../components/Table";
import { bytes, counted } from "../../formatting/amounts";
import { before } from "../../formatting/places";
import css from "./DeletedFiles.module.css";
import { keyOf, newestFirst, restoresOf } from "./deletions";

interface Props {
  readonly name: string;
  readonly store: string;
}

const most = 1000;

/** Files that were deleted and can be restored, the latest first. All are ticked at once, or some. */
export function DeletedFiles({ name, store }: Props): ReactNode {
  const found = useQuery({ queryKey: ["files", "deleted", name, store], queryFn: ({ signal }) => holdfast.files.search({ q: name, state: "deleted", limit: most, ...(store !== "" && { store }) }, signal) });
  const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set());
  const [isRestoring, restoring] = useDisclosure(false);
  const mayRestore = useHasRole("operator");
  if (found.data === undefined) return found.isError ? <ErrorNotice error={found.error} again={() => void found.refetch()} /> : <Loading what="the deleted files" lines={6} />;
  const files = newestFirst(found.data.items);
  if (files.length === 0)
    return (
      <Notice icon={IconTrashOff} title="No deleted files" tone="good">
        Files are listed here after a run has noticed that they were deleted. &ldquo;Restore everything&rdquo; finds them before that.
      </Notice>
    );
  const selected = files.filter((file) => chosen.has(keyOf(file)));
  const isAll = selected.length === files.length;
  const tick = (keys: readonly string[], isOn: boolean): void => setChosen((now) => new Set(isOn ? [...now, ...keys] : [...now].filter((key) => !keys.includes(key))));
  const columns: readonly Column<FileRow>[] = [
    { name: "Restore", kind: "tight", cell: (file) => <Checkbox aria-label={`Restore ${file.path}`} checked={chosen.has(keyOf(file))} onChange={(event) => tick([keyOf(file)], event.currentTarget.checked)} /> },
    { name: "Name", kind: "wide", cell: (file) => <FileLink store={file.store} path={file.path} bytes={file.path_b64} at={file.deleted === undefined ? undefined : before(file.deleted)} /> },
    { name: "Deleted", kind: "number", cell: (file) => <RelativeTime at={file.deleted} /> },
    { name: "Size", kind: "number", cell: (file) => (file.bytes === undefined ? "" : bytes(file.bytes)) },
  ];
  return (
    <>
      <div className={css.bar}>
        <Checkbox label={`All ${counted(files.length, "deleted file")}${found.data.next === undefined ? "" : " that are shown"}`} checked={isAll} indeterminate={selected.length > 0 && !isAll} onChange={(event) => tick(files.map(keyOf), event.currentTarget.checked)} />
        <Button leftSection={<IconArrowBackUp size={17} />} disabled={selected.length === 0 || !mayRestore} onClick={restoring.open}>
          Restore {selected.length > 0 && counted(selected.length, "file")}
        </Button>
        {!mayRestore && <span className={layout.faint}>Requires the role operator</span>}
      </div>
      <Table label="Deleted files" columns={columns} rows={files} rowKey={keyOf} />
      {isRestoring && (
        <RestoreDialog
          title={`Restore ${counted(selected.length, "file")}?`}
          id={`deleted ${selected.map(keyOf).join(" ")}`}
          close={restoring.close}
          nothing="Nothing to restore: the files are there again."
          restore={async (isDry) => {
            const answers = [];
            for (const restore of restoresOf(selected)) answers.push(await holdfast.files.restore({ ...restore, dry_run: isDry, force: false }));
            return answers;
          }}
        />
      )}
    </>
  );
}
