import type { ReactNode } from "react";
import type { ClusterTree } from "../../api/model";
import { StateBadge } from "../../components/Badge";
import { RelativeTime } from "../../components/RelativeTime";
import { Table } from "../../components/Table";
import layout from "../../components/layout.module.css";

/** What nodes share, and where copies of it are. */
export function ShareTable({ shares }: { readonly shares: readonly ClusterTree[] }): ReactNode {
  return (
    <Table
      label="Shares"
      rows={shares}
      rowKey={({ node, share }) => `${node}/${share}`}
      columns={[
        { name: "Share", cell: ({ share }) => share },
        { name: "Node", cell: ({ node }) => node },
        { name: "State", cell: ({ state }) => <StateBadge state={state} /> },
        { name: "Copies", kind: "number", cell: ({ job, current, copies }) => (job === undefined ? "–" : `${current} of ${copies}`) },
        {
          name: "Held by",
          kind: "wide",
          cell: ({ state, reason, holders, copied_until }) => (
            <ul className={layout.plain}>
              {holders.map(({ node, store, current }) => (
                <li key={`${node}/${store}`}>
                  {node}:{store} {!current && state !== "removing" && copied_until === undefined && <span className={layout.faint}>updating</span>}
                </li>
              ))}
              {state === "removing" && reason !== undefined && <li className={layout.faint}>{reason}</li>}
              {copied_until !== undefined && (
                <li className={layout.faint}>
                  copies are from <RelativeTime at={copied_until} />
                </li>
              )}
            </ul>
          ),
        },
      ]}
    />
  );
}
