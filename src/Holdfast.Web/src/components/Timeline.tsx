import { Fragment, type ReactNode } from "react";
import { Link } from "react-router";
import type { Tone } from "../formatting/states";
import { dayName, timeOfDay } from "../formatting/times";
import css from "./Timeline.module.css";
import { useNow } from "./useNow";

/** A point on a timeline. */
export interface Point {
  /** The address that selects it. */
  readonly to: string;
  readonly time: string;
  readonly isSelected: boolean;
  readonly tone?: Tone | undefined;
  readonly badge?: ReactNode;
  readonly summary: ReactNode;
}

/** Points in time by day, the newest first. */
export function Timeline({ label, points }: { readonly label: string; readonly points: readonly Point[] }): ReactNode {
  const now = useNow();
  const days = points.map(({ time }) => dayName(new Date(time), now));
  return (
    <nav className={css.timeline} aria-label={label}>
      {points.map(({ to, time, isSelected, tone, badge, summary }, at) => (
        <Fragment key={to}>
          {days[at] !== days[at - 1] && <p className={css.day}>{days[at]}</p>}
          <Link className={css.point} to={to} replace aria-current={isSelected || undefined} data-tone={tone}>
            <span className={css.line}>
              <time dateTime={time}>{timeOfDay(new Date(time))}</time>
              {badge}
            </span>
            <span className={css.summary}>{summary}</span>
          </Link>
        </Fragment>
      ))}
    </nav>
  );
}

/** A timeline beside what is selected on it; above it on narrow screens. */
export function TimelineLayout({
  list,
  children,
}: {
  readonly list: ReactNode;
  readonly children: ReactNode;
}): ReactNode {
  return (
    <div className={css.layout}>
      <div className={css.list}>{list}</div>
      {children}
    </div>
  );
}
