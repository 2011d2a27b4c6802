import { useQueryClient } from "@tanstack/react-query";
import { holdfast } from "../api/holdfast";
import type { RestoreReport } from "../api/model";
import { Unreachable } from "../api/problem";
import { restoreResult } from "../formatting/restores";
import { useToast } from "./toast";

const firstWait = 500;
const longestWait = 10_000;

/** Says how restores have ended, on whichever page the user is then. */
export function useRestoreResult(): (ids: readonly string[], success?: string) => Promise<void> {
  const client = useQueryClient();
  const toast = useToast();
  return async (ids, success) => {
    try {
      const { isComplete, text } = restoreResult(await Promise.all(ids.map(ended)), success);
      await client.invalidateQueries();
      if (isComplete) toast.done(text);
      else toast.problem(new Error(text));
    } catch (error) {
      toast.problem(error);
    }
  };
}

async function ended(id: string): Promise<RestoreReport> {
  for (let wait = firstWait; ; wait = Math.min(wait * 1.5, longestWait)) {
    await new Promise((resolve) => setTimeout(resolve, wait));
    const report = await current(id);
    if (report !== undefined && report.state !== "running") return report;
  }
}

async function current(id: string): Promise<RestoreReport | undefined> {
  try {
    return await holdfast.files.restoreReport(id);
  } catch (error) {
    // The restore goes on while the daemon cannot be reached.
    if (error instanceof Unreachable) return undefined;
    throw error;
  }
}
