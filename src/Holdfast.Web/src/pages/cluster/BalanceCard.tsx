import type { ReactNode } from "react";
import type { ClusterBalance } from "../../api/model";
import { ToneBadge } from "../../components/Badge";
import { Card } from "../../components/Card";
import { RelativeTime } from "../../components/RelativeTime";
import { Table } from "../../components/Table";
import layout from "../../components/layout.module.css";
import { count } from "../../formatting/amounts";
import css from "./BalanceCard.module.css";

/** What became of all rows that a merging job has seen, and which machines have rows that wait. */
export function BalanceCard({ balance }: { readonly balance: ClusterBalance }): ReactNode {
  const { job, table, counted, machines } = balance;
  const missing =
    balance.seen - balance.merged - balance.duplicates - balance.rejected - balance.removed - balance.waiting;
  const terms = [
    [`${table} seen`, balance.seen],
    ["= merged", balance.merged],
    ["+ duplicates", balance.duplicates],
    ["+ rejected", balance.rejected],
    ["+ removed by the application", balance.removed],
    ["+ waiting", balance.waiting],
    ...(missing > 0 ? [["+ missing", missing] as const] : []),
  ] as const;
  const age = (
    <span className={layout.faint}>
      counted <RelativeTime at={counted} />
    </span>
  );
  return (
    <Card title={`Balance of ${job}`} beside={age} isFull>
      <dl className={css.terms}>
        {terms.map(([name, rows]) => (
          <div key={name}>
            <dt className={layout.faint}>{name}</dt>
            <dd>{count(rows)}</dd>
          </div>
        ))}
      </dl>
      {machines.length > 0 && (
        <Table
          label={`Waiting for ${job}`}
          rows={machines}
          rowKey={({ machine, reason, since }) => `${machine}/${reason}/${since}`}
          columns={[
            { name: "Machine", cell: ({ machine }) => machine },
            {
              name: "State",
              cell: ({ overdue }) => (
                <ToneBadge tone={overdue ? "warn" : "calm"}>{overdue ? "overdue" : "waiting"}</ToneBadge>
              ),
            },
            { name: "Rows", kind: "number", cell: ({ rows }) => (rows === undefined ? "unknown" : count(rows)) },
            { name: "Since", cell: ({ since }) => <RelativeTime at={since} /> },
            { name: "Reason", kind: "wide", cell: ({ reason }) => reason },
          ]}
        />
      )}
    </Card>
  );
}
