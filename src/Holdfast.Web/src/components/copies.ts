import type { Job } from "../api/model";

/** A copy of a source that a job made. */
export interface SourceCopy {
  readonly job: string;
  /** The store that the files come from. */
  readonly source: string;
  /** The store that has the copy. */
  readonly store: string;
  /** Time of the newest complete copy; undefined if there was none. */
  readonly complete: string | undefined;
  /** Entries in the copy. */
  readonly entries: number;
}

/** The copies that jobs made of their sources, the newest of each source first. Archives have only a part, and come last. */
export function copiesOf(jobs: readonly Job[]): readonly SourceCopy[] {
  const copies = jobs.flatMap(({ name: job, source, moves_data: hasCopies, status }) =>
    source === undefined || !hasCopies ? [] : status.copies.map(({ store, up_to_date: complete, entries }) => ({ job, source, store, complete, entries })),
  );
  const isArchive = (copy: SourceCopy): number => Number(jobs.some(({ name, kind }) => name === copy.job && kind === "archive"));
  return copies.toSorted((left, right) => left.source.localeCompare(right.source) || isArchive(left) - isArchive(right) || (right.complete ?? "").localeCompare(left.complete ?? ""));
}

/** A source, and the store that it is restored from. The source itself stands for its newest copy. */
export type RestoreChoice = Pick<SourceCopy, "source" | "store">;

/** What everything can be restored from, first for the store that is shown. */
export function choicesOf(copies: readonly SourceCopy[], shown: string): readonly RestoreChoice[] {
  const choices = copies.flatMap((copy): RestoreChoice[] => {
    const same = copies.filter(({ source }) => source === copy.source);
    return same.length > 1 && same[0] === copy ? [{ source: copy.source, store: copy.source }, copy] : [copy];
  });
  const isShown = ({ source, store }: RestoreChoice): number => Number(source === shown || store === shown);
  return choices.toSorted((left, right) => isShown(right) - isShown(left));
}
