import type { ReactNode } from "react";
import type { ClusterNode } from "../../api/model";
import { StateBadge } from "../../components/Badge";
import { DiskUsage } from "../../components/DiskUsage";
import { RelativeTime } from "../../components/RelativeTime";
import { Table } from "../../components/Table";
import layout from "../../components/layout.module.css";

interface NodeTableProps {
  readonly nodes: readonly ClusterNode[];
  /** Name of the node that serves this page. */
  readonly self: string;
}

/** The machines of the cluster, and the room for copies on each. */
export function NodeTable({ nodes, self }: NodeTableProps): ReactNode {
  return (
    <Table
      label="Nodes"
      rows={nodes}
      rowKey={({ id }) => id}
      columns={[
        {
          name: "Node",
          cell: ({ name }) => (
            <div>
              {name} {name === self && <span className={layout.faint}>this node</span>}
            </div>
          ),
        },
        { name: "Role", cell: ({ role }) => role },
        {
          name: "State",
          cell: ({ role, state }) => <StateBadge state={role === "ephemeral" && state === "silent" ? "vanished" : state} />,
        },
        { name: "Last report", cell: ({ seen }) => seen !== undefined && <RelativeTime at={seen} /> },
        { name: "Zone", cell: ({ zone }) => zone },
        {
          name: "Stores for copies",
          kind: "wide",
          cell: ({ stores }) => (
            <ul className={layout.plain}>
              {stores.map(({ name, present, free, total }) => (
                <li key={name}>
                  {name} {present ? <DiskUsage store={{ name, size_bytes: total, free_bytes: free }} /> : <span className={layout.faint}>not connected</span>}
                </li>
              ))}
            </ul>
          ),
        },
      ]}
    />
  );
}
