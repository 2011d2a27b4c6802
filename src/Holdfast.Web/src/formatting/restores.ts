import type { RestoreReport } from "../api/model";
import { count } from "./amounts";

const problemsShown = 3;

/** What restores did, and what they did not, as one message. */
export function restoreResult(reports: readonly RestoreReport[]): { isComplete: boolean; text: string } {
  const done = (["added", "replaced", "removed", "corrected"] as const)
    .map((what) => ({ what, total: reports.reduce((sum, report) => sum + report[what], 0) }))
    .filter(({ total }) => total > 0)
    .map(({ what, total }) => `${count(total)} ${what === "removed" ? "moved to the trash" : what}`)
    .join(", ");
  if (reports.every(({ state }) => state === "succeeded"))
    return {
      isComplete: true,
      text: done === "" ? "Nothing to restore: the files are the same." : `Restored: ${done}.`,
    };
  const problems = reports.flatMap((report) => report.problems);
  const named = problems.slice(0, problemsShown).join("; ");
  const more = problems.length > problemsShown ? "; and more" : "";
  const start = done === "" ? "Nothing was restored" : `Restored in part: ${done}`;
  return { isComplete: false, text: `${start}. Left out: ${named}${more}` };
}
