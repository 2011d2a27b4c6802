import { lazy, Suspense, type ReactNode } from "react";
import type { Overview } from "../../api/model";
import { useHasRole } from "../../api/session";
import { Disclosure } from "../../components/Disclosure";
import { QueryResult } from "../../components/QueryResult";
import { Page } from "../../components/Page";
import { Loading } from "../../components/Loading";
import { PauseMenu } from "../jobs/PauseMenu";
import { ShownMessages } from "../../components/shownMessages";
import { FindingsCard } from "./FindingsCard";
import { FirstChoice } from "./FirstChoice";
import { JobsCard } from "./JobsCard";
import { OverviewMetrics } from "./OverviewMetrics";
import { Protection } from "./Protection";
import { StatusCard } from "./StatusCard";
import { StoresCard } from "./StoresCard";
import { useJobs, useStatus } from "./useStatus";

// Loaded separately: no other page needs the chart library.
const ChartsCard = lazy(() => import("./ChartsCard"));

// A backup and its restore drill need no statistics.
const fewJobs = 2;

/** The status, what is protected and what is not, and the jobs. */
export function OverviewPage(): ReactNode {
  const overview = useStatus();
  const jobs = useJobs();
  const isAdmin = useHasRole("admin");
  if (overview.isPending) return <Loading what="the status" lines={10} />;
  if (isAdmin && overview.data !== undefined && isNew(overview.data)) return <FirstChoice />;
  return (
    <Page title="Overview" actions={jobs.data === undefined || jobs.data.items.length === 0 ? undefined : <PauseMenu jobs={jobs.data.items} />}>
      <QueryResult of={overview} what="the status" lines={10}>
        {(status) => (
          <>
            <StatusCard status={status} />
            <ShownMessages value={[status.summary, ...status.reasons]}>
              {status.open_groups > 0 && <FindingsCard findings={status.finding_groups} />}
              <Protection />
              <JobsCard jobs={jobs} />
              {status.jobs.length > fewJobs || status.data_at_risk_bytes > 0 ? (
                <Statistics status={status} />
              ) : (
                <Disclosure title="Stores and statistics">
                  <Statistics status={status} />
                </Disclosure>
              )}
            </ShownMessages>
          </>
        )}
      </QueryResult>
    </Page>
  );
}

const isNew = ({ jobs, is_clustered: isClustered, environment_sources: sources }: Overview): boolean => jobs.length === 0 && !isClustered && sources === 0;

function Statistics({ status }: { readonly status: Overview }): ReactNode {
  return (
    <>
      <OverviewMetrics status={status} />
      <StoresCard />
      <Suspense fallback={<Loading what="the charts" />}>
        <ChartsCard />
      </Suspense>
    </>
  );
}
