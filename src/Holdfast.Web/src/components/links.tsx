import type { ReactNode } from "react";
import { Link } from "react-router";
import { fileAddress, type Place } from "../formatting/places";
import css from "./layout.module.css";

export function JobLink({ job }: { readonly job: string }): ReactNode {
  // Findings about the machine, hooks and notifications belong to no job.
  if (job.endsWith(":")) return job.slice(0, -1);
  return (
    <Link className={css.link} to={`/jobs/${encodeURIComponent(job)}`}>
      {job}
    </Link>
  );
}

export function RunLink({ run, children }: { readonly run: string; readonly children?: ReactNode }): ReactNode {
  return (
    <Link className={css.link} to={`/runs/${encodeURIComponent(run)}`}>
      {children ?? run}
    </Link>
  );
}

export function FileLink({ children, ...place }: Place & { readonly children?: ReactNode }): ReactNode {
  return (
    <Link className={`${css.link ?? ""} ${css.path ?? ""}`} to={fileAddress(place)}>
      {children ?? place.path}
    </Link>
  );
}
