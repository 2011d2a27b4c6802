import { Button, Radio, SegmentedControl, Stack } from "@mantine/core";
import { useDisclosure } from "@mantine/hooks";
import { IconArrowBackUp, IconFolderOpen, IconPin, IconPinnedOff } from "@tabler/icons-react";
import { useState, type ReactNode } from "react";
import { Link, useNavigate } from "react-router";
import { holdfast } from "../../api/holdfast";
import type { Snapshot } from "../../api/model";
import { ActionButton } from "../../components/ActionButton";
import { Card } from "../../components/Card";
import layout from "../../components/layout.module.css";
import { RestoreDialog } from "../../components/RestoreDialog";
import { useAction } from "../../components/useAction";
import { bytes, counted } from "../../formatting/amounts";
import { directoryAddress } from "../../formatting/places";
import { limitOf, snapshotName } from "../../formatting/snapshots";
import { dateTime } from "../../formatting/times";
import { timelineAddress, type TimelineView } from "./address";
import { Differences } from "./Differences";
import css from "./TimelinePage.module.css";
import { useSnapshot } from "./useSnapshot";

interface Props {
  readonly view: TimelineView;
  /** The store that the files come from. */
  readonly source: string;
  readonly snapshot: Snapshot;
  readonly previous: Snapshot | undefined;
}

const views = [
  { value: "in", label: "Changed in this snapshot" },
  { value: "since", label: "Changed since" },
];

/** One snapshot: what changed in it and since, and the way back to it. */
export function SnapshotCard({ view, source, snapshot, previous }: Props): ReactNode {
  const [isRestoring, restoring] = useDisclosure(false);
  const navigate = useNavigate();
  const { store } = view;
  const name = snapshotName(snapshot);
  const latest = useSnapshot(store, view.job, undefined).data?.items[0] ?? snapshot;
  const isLatest = snapshotName(latest) === name;
  const isSince = view.show === "since" && !isLatest;
  const isPinned = snapshot.pinned;
  const pin = useAction({
    act: () => holdfast.snapshots.pin(store, name, isPinned),
    done: () => (isPinned ? "The snapshot expires like the others." : "The snapshot is kept until you unpin it."),
    changes: ["runs"],
  });
  const [from, to] = isSince ? [snapshot, latest] : [previous, snapshot];
  const limit = limitOf(snapshot);
  return (
    <Card
      title={`Snapshot of ${dateTime(new Date(snapshot.time))}`}
      beside={
        <span className={`${layout.faint ?? ""} ${layout.small ?? ""}`}>
          {counted(snapshot.files, "file")}, {bytes(snapshot.bytes)}
        </span>
      }
    >
      <div className={layout.stack}>
        {limit !== undefined && <p className={css.limit}>{limit}</p>}
        <div className={layout.row}>
          <ActionButton
            needs="operator"
            variant="filled"
            leftSection={<IconArrowBackUp size={17} />}
            onClick={restoring.open}
          >
            Go back to this snapshot…
          </ActionButton>
          <Button
            component={Link}
            to={directoryAddress({ store, path: "", at: snapshot.time, snapshot: name, deleted: "no" })}
            variant="default"
            leftSection={<IconFolderOpen size={17} />}
          >
            Browse files
          </Button>
          <ActionButton
            needs="operator"
            leftSection={isPinned ? <IconPinnedOff size={17} /> : <IconPin size={17} />}
            loading={pin.isPending}
            onClick={() => pin.mutate()}
          >
            {isPinned ? "Unpin" : "Pin"}
          </ActionButton>
        </div>
        {!isLatest && (
          <SegmentedControl
            className={layout.views}
            aria-label="Changes"
            data={views}
            value={isSince ? "since" : "in"}
            onChange={(show) => void navigate(timelineAddress({ ...view, show }), { replace: true })}
          />
        )}
        {from === undefined ? (
          <span className={layout.faint}>This is the oldest snapshot, so there is none to compare it with.</span>
        ) : (
          <Differences key={`${name} ${String(isSince)}`} store={store} from={from} to={to} />
        )}
      </div>
      {isRestoring && <GoBack source={source} snapshot={snapshot} close={restoring.close} />}
    </Card>
  );
}

function GoBack({
  source,
  snapshot,
  close,
}: Pick<Props, "source" | "snapshot"> & { readonly close: () => void }): ReactNode {
  const [isExact, setExact] = useState(true);
  const request = { store: snapshot.store, to: source, path: "", snapshot: snapshotName(snapshot), exact: isExact };
  return (
    <RestoreDialog
      title={`Restore ${source} as it was on ${dateTime(new Date(snapshot.time))}?`}
      id={JSON.stringify(request)}
      close={close}
      nothing={`Nothing to restore: ${source} has all files of this snapshot.`}
      restore={(isDry) => holdfast.files.restore({ ...request, dry_run: isDry })}
    >
      <Radio.Group
        aria-label="What to restore"
        mb="md"
        value={isExact ? "exact" : "missing"}
        onChange={(value) => setExact(value === "exact")}
      >
        <Stack gap="xs">
          <Radio
            value="exact"
            label="Exactly as it was"
            description="Files that were added or changed since move to the trash."
          />
          <Radio value="missing" label="Only what is missing" description="Files that are there stay as they are." />
        </Stack>
      </Radio.Group>
    </RestoreDialog>
  );
}
