import { CopyButton, Tooltip, UnstyledButton, VisuallyHidden } from "@mantine/core";
import type { ReactNode } from "react";
import type { Run } from "../../api/model";
import { DateTime } from "../../components/RelativeTime";
import { Message } from "../../components/Message";
import { PropertyList } from "../../components/PropertyList";
import layout from "../../components/layout.module.css";
import { took } from "../../components/RunTable";
import { bytes, count, counted } from "../../formatting/amounts";

const triggers: Readonly<Record<string, string>> = { command: "manual", schedule: "schedule", watch: "file change", boot: "daemon start", after: "previous job", plan: "plan" };

/** Start, duration, trigger and totals of a run. */
export function RunProperties({ run }: { readonly run: Run }): ReactNode {
  const { tally } = run;
  return (
    <PropertyList
      items={[
        ["Started", <DateTime key="began" at={run.started} />],
        ["Duration", took(run)],
        ["Trigger", triggers[run.trigger] ?? run.trigger],
        ["Scanned", `${counted(tally.entries, "entry", "entries")}${run.was_full ? "" : " (changed paths only)"}`],
        ["Data", tally.bytes_done < tally.bytes ? `${bytes(tally.bytes_done)} of ${bytes(tally.bytes)}` : bytes(tally.bytes)],
        ["Completed", count(tally.done)],
        ["Failed", tally.failed > 0 ? count(tally.failed) : undefined],
        ["Changed since the plan", tally.changed > 0 ? count(tally.changed) : undefined],
        ["Skipped", tally.skipped > (tally.gone ?? 0) ? count(tally.skipped - (tally.gone ?? 0)) : undefined],
        ["Run ID", <span key="run" className={layout.path}>{run.id}</span>],
        ["Plan digest", run.plan_digest === undefined ? undefined : <Digest key="plan" digest={run.plan_digest} />],
        // What needs approval is said at the top of the page.
        ["Message", run.message === undefined || run.state === "refused" ? undefined : <Message key="message" text={run.message} />],
      ]}
    />
  );
}

// The first characters tell plans apart; a click copies the whole digest.
function Digest({ digest }: { readonly digest: string }): ReactNode {
  return (
    <CopyButton value={digest}>
      {({ copied, copy }) => (
        <Tooltip label={copied ? "Copied" : `Copy ${digest}`} multiline maw={320}>
          <UnstyledButton className={`${layout.path ?? ""} ${layout.link ?? ""}`} onClick={copy}>
            {digest.slice(0, 12)}…<VisuallyHidden> copy plan digest</VisuallyHidden>
          </UnstyledButton>
        </Tooltip>
      )}
    </CopyButton>
  );
}
