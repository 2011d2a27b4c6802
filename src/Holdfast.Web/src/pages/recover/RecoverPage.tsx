import { useState, type ReactNode } from "react";
import { useSearchParams } from "react-router";
import { Page } from "../../components/Page";
import { ProposalNotice } from "../../configuration/ProposalNotice";
import css from "../start/StartPage.module.css";
import { StepList } from "../start/StepList";
import type { Opened } from "./opened";
import { OpenStep } from "./OpenStep";
import { RestoreStep } from "./RestoreStep";
import { SnapshotStep } from "./SnapshotStep";

const steps = ["Backup", "Snapshot", "Restore"] as const;

/** Leads from the backup of a lost machine to its files, and to a job that continues it. */
export default function RecoverPage(): ReactNode {
  const [opened, setOpened] = useState<Opened>();
  // A restore takes hours, so its page must survive a reload.
  const [query, setQuery] = useSearchParams();
  const step = query.has("restore") ? 2 : opened === undefined ? 0 : 1;
  return (
    <div className={css.page}>
      <Page title="Restore a backup" lead="Get your files back on this machine, and continue their backup from here.">
        <StepList steps={steps} current={step} />
        <ProposalNotice />
        <div hidden={step !== 0}>
          <OpenStep next={setOpened} />
        </div>
        {opened !== undefined && (
          <div hidden={step !== 1}>
            <SnapshotStep opened={opened} back={() => setOpened(undefined)} next={setQuery} />
          </div>
        )}
        {step === 2 && <RestoreStep query={query} back={() => setQuery({})} />}
      </Page>
    </div>
  );
}
