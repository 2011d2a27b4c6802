import { IconDatabaseExclamation } from "@tabler/icons-react";
import type { ReactNode } from "react";
import { holdfast } from "../../api/holdfast";
import type { Job } from "../../api/model";
import { EntryButton } from "../../configuration/EntryButton";
import css from "./ApprovalNotice.module.css";
import { MakeRoomButton } from "./MakeRoomButton";

/** For a backup whose files do not fit: its earlier versions can make room. */
export function FullNotice({ job }: { readonly job: Job }): ReactNode {
  if (job.kind !== "backup" || job.status.state === "running" || job.status.reasons?.includes("free-space") !== true) return null;
  const places = job.destinations.join(", ");
  const keepsDeleted = [job.status.problem, job.status.summary].some((text) => text?.includes("keep.deleted") === true);
  return (
    <div className={css.notice} role="note">
      <IconDatabaseExclamation size={22} stroke={1.7} aria-hidden />
      <p>
        <strong>New files do not fit.</strong> Earlier versions can make room for them.
        {keepsDeleted && " Deleted files take room too: they stay for as long as the job says under Keep, Deleted."}
      </p>
      <MakeRoomButton place={places} act={() => holdfast.jobs.makeRoom(job.name)}>
        The oldest earlier versions of files are deleted from {places} for good, as far as the new files need their space. The last state of each file stays.
      </MakeRoomButton>
      {keepsDeleted && (
        <EntryButton section="jobs" name={job.name} size="xs">
          Limit deleted files
        </EntryButton>
      )}
    </div>
  );
}
