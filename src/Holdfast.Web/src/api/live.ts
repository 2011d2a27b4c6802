import { useQueryClient } from "@tanstack/react-query";
import { useEffect } from "react";
import type { EventRecord, Progress } from "./model";
import { progressStore } from "./progress";
import { Refresher } from "./refresher";
import type { StreamMessage } from "./eventStreamParser";
import { listen } from "./stream";

/** Keeps the page up to date: every event refreshes the queries it affects. */
export function useLiveEvents(isAllowed: boolean): void {
  const client = useQueryClient();
  useEffect(() => {
    if (!isAllowed) return undefined;
    const end = new AbortController();
    const later = new Refresher(client);
    void listen(
      {
        message: (message) => take(message, later),
        opened: (isFirst) => (isFirst ? later.refresh(shownByEvents) : later.refreshAll()),
      },
      end.signal,
    );
    return () => {
      end.abort();
      later.end();
    };
  }, [client, isAllowed]);
}

function take(message: StreamMessage, later: Refresher): void {
  if (message.event === "progress") {
    const progress = JSON.parse(message.data) as Progress;
    // The pages may not know yet that the job runs: the event of its start is sent after ten seconds.
    if (progressStore.of(progress.job).length === 0) later.refresh(["jobs", "runs"]);
    progressStore.set(progress);
    return;
  }
  const record = JSON.parse(message.data) as EventRecord;
  if (record.job !== undefined && !record.name.startsWith("FINDING_")) progressStore.clear(record.job, record.store);
  later.refresh(subjectsOf(record.name));
}

const ofFindings = ["findings", "status", "events"];
const ofStores = ["stores", "status", "events"];
const ofRuns = ["status", "jobs", "runs", "stats", "events"];
const shownByEvents = [...ofFindings, ...ofStores, ...ofRuns];

function subjectsOf(name: string): string[] {
  if (name.startsWith("FINDING_")) return ofFindings;
  return name.startsWith("STORE_") || name.startsWith("DISK_") ? ofStores : ofRuns;
}
