import type { Snapshot } from "../api/model";
import { count, counted } from "./amounts";

/** The name that only this snapshot has. */
export const snapshotName = ({ run, number }: Pick<Snapshot, "run" | "number">): string => `${run}.${number}`;

/** What changed since the snapshot before: "3 added, 27 deleted". */
export function changesOf({ added, changed, removed }: Snapshot): string {
  const parts = Object.entries({ added, changed, deleted: removed }).filter(([, files]) => files > 0);
  return parts.map(([word, files]) => `${count(files)} ${word}`).join(", ") || "no files changed";
}

/** A mass change in words; undefined if a snapshot has none. */
export function massChangeOf({ mass_change: kind, files, added, changed, removed }: Snapshot) {
  const before = counted(files - added + removed, "file");
  if (kind === undefined) return undefined;
  if (kind === "overwrite") return { label: "Mass overwrite", text: `${count(changed)} of ${before} were changed` };
  return {
    label: "Mass deletion",
    text: `${count(removed)} of ${before} were deleted${added * 2 > removed ? " or renamed" : ""}`,
  };
}

const day = 86_400_000;

/**
 * The index of the snapshot with which the last mass change began, in a list that has the newest first; -1 if there was
 * none in 30 days. Changes within a week belong together: the restore after an attack is a mass change too.
 */
export function findIncident(snapshots: readonly Pick<Snapshot, "time" | "mass_change">[]): number {
  let [found, since] = [-1, Date.parse(snapshots[0]?.time ?? "") - 30 * day];
  for (const [index, { time, mass_change: kind }] of snapshots.slice(0, -1).entries()) {
    if (kind === undefined || Date.parse(time) <= since) continue;
    if (found < 0) since = Date.parse(time) - 7 * day;
    found = index;
  }
  return found;
}

const limits: Readonly<Record<string, string>> = {
  damaged: "A check has found damaged or missing files in this snapshot.",
  doubtful: "This snapshot was read from a damaged catalog, so files may be missing.",
  expired: "Some files of this snapshot are no longer kept.",
  reconstructed: "This snapshot was inferred from the records of an earlier release.",
  changing: "Files were changing while this snapshot was made, so they are of different moments.",
  incomplete: "Not all files were saved in this snapshot.",
};

/** Why a restore of a snapshot would not give the source as it was; undefined if it would. */
export const limitOf = ({ state }: Snapshot): string | undefined => limits[state];
