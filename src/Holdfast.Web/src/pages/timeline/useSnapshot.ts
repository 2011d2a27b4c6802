import { useQuery } from "@tanstack/react-query";
import { holdfast } from "../../api/holdfast";

/** The snapshot of a time or with a name, or else the newest, and the one before it. */
export function useSnapshot(store: string, job: string, at: string | undefined) {
  return useQuery({
    queryKey: ["runs", "snapshot", store, job, at],
    queryFn: ({ signal }) => holdfast.snapshots.list({ store, job, at, limit: 2 }, signal),
    // The list keeps its place while another snapshot of it is loaded.
    placeholderData: (before) => (before?.items[0]?.store === store ? before : undefined),
  });
}
