import { IconUserPlus } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";
import { useState, type ReactNode } from "react";
import { holdfast } from "../../api/holdfast";
import type { User } from "../../api/model";
import { useUser } from "../../api/session";
import { ActionButton } from "../../components/ActionButton";
import { ToneBadge } from "../../components/Badge";
import { RelativeTime } from "../../components/RelativeTime";
import { QueryResult } from "../../components/QueryResult";
import { Card } from "../../components/Card";
import layout from "../../components/layout.module.css";
import { Table, type Column } from "../../components/Table";
import { bytes } from "../../formatting/amounts";
import { ImportDialog } from "./ImportDialog";
import { RemoveUserDialog } from "./RemoveUserDialog";
import { UserDialog } from "./UserDialog";

type Wish = { what: "add" | "import" } | { what: "change" | "remove"; user: User };

/** User accounts. */
export function UsersCard(): ReactNode {
  const [wish, setWish] = useState<Wish>();
  const users = useQuery({ queryKey: ["users"], queryFn: ({ signal }) => holdfast.users.list(signal) });
  const close = (): void => setWish(undefined);
  return (
    <Card
      title="User accounts"
      isFull
      beside={
        <div className={layout.row}>
          <ActionButton needs="admin" size="xs" onClick={() => setWish({ what: "import" })}>
            Import users
          </ActionButton>
          <ActionButton needs="admin" size="xs" leftSection={<IconUserPlus size={16} />} onClick={() => setWish({ what: "add" })}>
            Add account
          </ActionButton>
        </div>
      }
    >
      <QueryResult of={users} what="the accounts">
        {({ items }) => <UserTable users={items} wish={setWish} />}
      </QueryResult>
      {wish?.what === "add" && <UserDialog close={close} />}
      {wish?.what === "import" && <ImportDialog close={close} />}
      {wish?.what === "change" && <UserDialog user={wish.user} close={close} />}
      {wish?.what === "remove" && <RemoveUserDialog user={wish.user} close={close} />}
    </Card>
  );
}

const limitColumns: readonly Column<User>[] = [
  {
    name: "Directories",
    cell: ({ directories }) =>
      directories && <span className={layout.path}>{directories.map((one) => `${one.store}:${one.path}`).join(", ")}</span>,
  },
  {
    name: "Space",
    cell: ({ used_bytes: used, quota }) => {
      if (used === undefined) return null;
      const text = quota === undefined ? bytes(used) : `${bytes(used)} of ${bytes(quota)}`;
      return used > (quota ?? Infinity) ? <ToneBadge tone="warn">{text}</ToneBadge> : text;
    },
  },
];

interface TableProps {
  readonly users: readonly User[];
  readonly wish: (wish: Wish) => void;
}

function UserTable({ users, wish }: TableProps): ReactNode {
  const self = useUser().name;
  const columns: Column<User>[] = [
    {
      name: "Name",
      cell: (user) => (
        <span>
          <strong>{user.name}</strong>
          {user.name === self && <span className={layout.faint}> (you)</span>}
        </span>
      ),
    },
    { name: "Role", cell: (user) => user.role },
    ...(users.some(({ role }) => role === "limited") ? limitColumns : []),
    { name: "Created", cell: (user) => <RelativeTime at={user.created} /> },
    { name: "Updated", cell: (user) => <RelativeTime at={user.changed} /> },
    {
      name: "Actions",
      kind: "tight",
      cell: (user) => (
        <div className={layout.tight}>
          <ActionButton needs="admin" size="xs" about={user.name} onClick={() => wish({ what: "change", user })}>
            Edit
          </ActionButton>
          {user.name !== self && (
            <ActionButton needs="admin" size="xs" about={user.name} onClick={() => wish({ what: "remove", user })}>
              Remove
            </ActionButton>
          )}
        </div>
      ),
    },
  ];
  return <Table label="User accounts" columns={columns} rows={users} rowKey={(user) => user.name} />;
}
