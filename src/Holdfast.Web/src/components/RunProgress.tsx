import { Progress } from "@mantine/core";
import type { ReactNode } from "react";
import type { Progress as Row } from "../api/model";
import { useProgress } from "../api/progress";
import { bytes, count, counted } from "../formatting/amounts";
import { duration } from "../formatting/times";
import css from "./RunProgress.module.css";

const phases: Readonly<Record<string, string>> = { scan: "Scanning", guard: "Checking limits", transfer: "Copying", verify: "Verifying", record: "Saving state" };

interface Props {
  readonly job: string;
  /** Progress when the page was loaded; the event stream has newer values. */
  readonly asked: readonly Row[];
  /** Only the run to this destination; all of the job's otherwise. */
  readonly to?: string;
}

/** Live progress of the runs of a job, one bar per destination. */
export function RunProgress({ job, asked, to }: Props): ReactNode {
  const live = useProgress(job).filter(({ row }) => to === undefined || row.destination === to);
  const known = asked.filter((row) => !live.some((one) => one.row.destination === row.destination)).map((row) => ({ row, rate: 0 }));
  const all = [...live, ...known].toSorted((a, b) => (a.row.destination ?? "").localeCompare(b.row.destination ?? ""));
  if (all.length === 0) return <Bar words="Starting" share={undefined} />;
  return all.map(({ row, rate }) => (
    <Bar key={row.destination ?? ""} words={to === undefined ? words(row) : phaseOf(row)} share={share(row)} details={details(row, rate)} current={row.current} />
  ));
}

const phaseOf = (row: Row): string => phases[row.phase] ?? row.phase;

// With the destination even for a single bar: the other runs may have ended.
const words = (row: Row): string => (row.destination === undefined ? phaseOf(row) : `${row.destination}: ${phaseOf(row)}`);

interface BarProps {
  readonly words: string;
  readonly share: number | undefined;
  readonly details?: string;
  readonly current?: string | undefined;
}

function Bar({ words, share: done, details: more, current }: BarProps): ReactNode {
  return (
    <div className={css.progress}>
      <div className={css.line}>
        <span>{words}</span>
        <span className={css.numbers}>{done === undefined ? "" : `${Math.floor(done)} %`}</span>
      </div>
      <Progress.Root size="md">
        <Progress.Section value={done ?? 100} animated striped={done === undefined} aria-label={words} />
      </Progress.Root>
      <div className={css.line}>
        <span className={css.current}>{current}</span>
        <span className={css.numbers}>{more}</span>
      </div>
    </div>
  );
}

// By bytes where there are any to move: one large file is not one of many.
function share(progress: Row): number | undefined {
  if (progress.phase === "scan") return undefined;
  if (progress.total_bytes > 0) return Math.min(100, (100 * progress.bytes) / progress.total_bytes);
  if (progress.total_operations > 0) return Math.min(100, (100 * progress.done) / progress.total_operations);
  return undefined;
}

function details(progress: Row, rate: number): string {
  if (progress.phase === "scan") return `${count(progress.entries)} scanned`;
  const parts = [counted(progress.files ?? progress.done, "file")];
  if (progress.bytes > 0) parts.push(progress.total_bytes > 0 ? `${bytes(progress.bytes)} of ${bytes(progress.total_bytes)}` : bytes(progress.bytes));
  if (rate > 0) parts.push(`${bytes(rate)}/s`);
  if (rate > 0 && progress.total_bytes > progress.bytes) parts.push(`${duration((1000 * (progress.total_bytes - progress.bytes)) / rate)} left`);
  return parts.join(" · ");
}
