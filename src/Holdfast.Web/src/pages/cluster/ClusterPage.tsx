import { IconServer } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { holdfast } from "../../api/holdfast";
import { Card } from "../../components/Card";
import { Notice } from "../../components/Notice";
import { Page } from "../../components/Page";
import { QueryResult } from "../../components/QueryResult";
import layout from "../../components/layout.module.css";
import { BalanceCard } from "./BalanceCard";
import { JobTable } from "./JobTable";
import { NodeTable } from "./NodeTable";
import { PartTable } from "./PartTable";
import { RiskList } from "./RiskList";
import { ShareTable } from "./ShareTable";

/** The nodes of the cluster, what they share, and files with too few copies. */
export default function ClusterPage(): ReactNode {
  const cluster = useQuery({ queryKey: ["cluster"], queryFn: ({ signal }) => holdfast.cluster(signal), refetchInterval: 5_000 });
  return (
    <Page title="Cluster" lead="The machines of the cluster, what they share, files with too few copies, and what its jobs did last.">
      <QueryResult of={cluster} what="the cluster">
        {({ node, coordinator, problem, nodes, trees, jobs, parts, balances }) =>
          node === undefined ? (
            <Notice icon={IconServer} title="No cluster">
              This machine belongs to no cluster. The command holdfast cluster init creates one, holdfast cluster join lets it join one.
            </Notice>
          ) : (
            <div className={layout.stack}>
              <RiskList problem={problem} shares={trees} />
              {balances.map((balance) => (
                <BalanceCard key={balance.job} balance={balance} />
              ))}
              {jobs.length > 0 && (
                <Card title="Jobs" isFull>
                  <JobTable jobs={jobs} />
                </Card>
              )}
              <Card title="Nodes" isFull>
                <NodeTable nodes={nodes} self={node} />
              </Card>
              {parts.length > 0 && (
                <Card title="Jobs in parts" isFull>
                  <PartTable parts={parts} />
                </Card>
              )}
              {coordinator ? (
                <Card title="Shares" isFull>
                  <ShareTable shares={trees} />
                </Card>
              ) : (
                <Notice icon={IconServer} title="Not a coordinator">
                  Coordinators know which files have too few copies: open this page on one of them.
                </Notice>
              )}
            </div>
          )
        }
      </QueryResult>
    </Page>
  );
}
