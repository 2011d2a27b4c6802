/** What the timeline shows. */
export interface TimelineView {
  readonly store: string;
  readonly job: string;
  /** The newest day that is listed, such as 2026-11-21. */
  readonly day?: string | undefined;
  /** The name of the selected snapshot; undefined for the newest. */
  readonly snapshot?: string | undefined;
  /** "since" for what changed after that snapshot. */
  readonly show?: string | undefined;
}

export function timelineAddress(view: TimelineView): string {
  const words = Object.entries(view).filter(
    (word): word is [string, string] => word[1] !== undefined && word[1] !== "",
  );
  return `/timeline?${new URLSearchParams(words).toString()}`;
}
