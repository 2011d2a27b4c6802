import { useContext, type ReactNode } from "react";
import type { Job } from "../../api/model";
import { DateTime, RelativeTime } from "../../components/RelativeTime";
import { StateBadge } from "../../components/Badge";
import { JobLink } from "../../components/links";
import { Message } from "../../components/Message";
import { RunProgress } from "../../components/RunProgress";
import { ShownMessages } from "../../components/shownMessages";
import { problemOf, stateOf } from "../../formatting/states";
import { JobActions } from "./JobActions";
import { ApprovalNotice } from "./ApprovalNotice";
import { FullNotice } from "./FullNotice";
import css from "./JobList.module.css";

/** Jobs with their state, progress and actions. */
export function JobList({ jobs }: { readonly jobs: readonly Job[] }): ReactNode {
  return (
    <ul className={css.jobs}>
      {jobs.map((job) => (
        <li key={job.name}>
          <div className={css.head}>
            <div className={css.name}>
              <JobLink job={job.name} />
              <StateBadge state={stateOf(job.status)} />
            </div>
            <p className={css.route}>
              {job.kind} · {route(job)}
            </p>
          </div>
          <div className={css.state}>{job.status.state === "running" ? <RunProgress job={job.name} asked={job.progress} /> : <LastRun job={job} />}</div>
          <div className={css.actions}>
            <JobActions job={job} />
          </div>
          <ApprovalNotice job={job} />
          <FullNotice job={job} />
        </li>
      ))}
    </ul>
  );
}

export function route(job: Job): string {
  const to = job.destinations.join(", ");
  return job.source === undefined ? to : `${job.source} → ${to}`;
}

/** When a job runs that has no time for its next run. */
export function noTime({ status, schedule, after }: Job): string {
  if (status.watching === true) return "on change";
  if (after.length > 0) return `after ${after.join(" and ")}`;
  return schedule.length > 0 && status.state === "running" ? "after this run" : "manual";
}

function NextRun({ job }: { readonly job: Job }): ReactNode {
  const { held, held_until: until, next_due: due } = job.status;
  if (held === undefined) return <>Next run: <RelativeTime at={due} never={noTime(job)} /></>;
  return until === undefined ? "No next run" : <>Paused until <DateTime at={until} /></>;
}

function LastRun({ job }: { readonly job: Job }): ReactNode {
  const { status } = job;
  const shown = useContext(ShownMessages);
  const asked = job.waiting.flatMap(({ message }) => message ?? []);
  return (
    <ShownMessages value={[...shown, ...asked]}>
      {problemOf(status) !== undefined && <p className={css.summary}><Message text={problemOf(status) ?? ""} /></p>}
      {status.summary !== undefined && <p className={css.summary}><Message text={status.summary} /></p>}
      <p className={css.times}>
        Last run: <RelativeTime at={status.last_end} isPast /> · <NextRun job={job} />
      </p>
    </ShownMessages>
  );
}
