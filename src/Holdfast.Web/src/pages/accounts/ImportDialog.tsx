import { Button, CopyButton, Group, Modal, Text, TextInput } from "@mantine/core";
import { useState, type ReactNode } from "react";
import { holdfast } from "../../api/holdfast";
import type { ImportedUser } from "../../api/model";
import { ConfirmDialog } from "../../components/ConfirmDialog";
import layout from "../../components/layout.module.css";
import { Table, type Column } from "../../components/Table";
import { useAction } from "../../components/useAction";
import { counted } from "../../formatting/amounts";
import { quotaOf } from "./limits";

const columns: readonly Column<ImportedUser>[] = [
  { name: "Name", cell: ({ name }) => <strong>{name}</strong> },
  { name: "Directories", cell: ({ directories }) => <span className={layout.path}>{directories.join(", ")}</span> },
  {
    name: "Password",
    cell: ({ problem, password }) =>
      password === undefined ? (
        <span className={layout.faint}>{problem === undefined ? "will be generated" : `Skipped: ${problem}`}</span>
      ) : (
        <span className={layout.path}>{password}</span>
      ),
  },
];

/** Creates a limited account for each home directory, after a preview, and shows the passwords once. */
export function ImportDialog({ close }: { readonly close: () => void }): ReactNode {
  const [directory, setDirectory] = useState("");
  const [quota, setQuota] = useState("");
  const send = (isDry: boolean) =>
    holdfast.users.import({ dry_run: isDry, quota: quotaOf(quota), ...(directory !== "" && { directory }) });
  const preview = useAction({ act: () => send(true), changes: [] });
  const create = useAction({ act: () => send(false), changes: ["users", "audit"] });
  if (create.data !== undefined) return <Passwords rows={create.data.items} close={close} />;
  const rows = preview.data?.items;
  const count = rows?.filter(({ problem }) => problem === undefined).length;
  return (
    <ConfirmDialog
      title="Import users"
      size="xl"
      isOpen
      close={close}
      yes={count === undefined ? "Preview" : `Create ${counted(count, "account")}`}
      isBusy={preview.isPending || create.isPending}
      isBlocked={count === 0}
      onYes={() => (count === undefined ? preview : create).mutate()}
    >
      <div className={layout.stack}>
        <Text>Each user gets an account that sees and restores only the files in the user's home.</Text>
        <TextInput
          label="Directory of the homes"
          description="Leave empty for the users and homes that a job of kind orphans knows."
          placeholder="/home"
          data-autofocus
          value={directory}
          onChange={(event) => {
            setDirectory(event.currentTarget.value);
            preview.reset();
          }}
        />
        <TextInput
          type="number"
          min={0}
          step="any"
          label="Quota in GB"
          value={quota}
          onChange={(event) => setQuota(event.currentTarget.value)}
        />
        {rows?.length === 0 && <Text>Every home has an account.</Text>}
        {rows !== undefined && rows.length > 0 && <Accounts rows={rows} />}
      </div>
    </ConfirmDialog>
  );
}

function Accounts({ rows }: { readonly rows: readonly ImportedUser[] }): ReactNode {
  return (
    <div className={layout.scrolling} role="group" aria-label="Accounts" tabIndex={0}>
      <Table label="Accounts" columns={columns} rows={rows} rowKey={(row) => `${row.name} ${row.directories[0]}`} />
    </div>
  );
}

function Passwords({ rows, close }: { readonly rows: readonly ImportedUser[]; readonly close: () => void }): ReactNode {
  const text = rows.flatMap(({ name, password }) => (password === undefined ? [] : `${name}\t${password}\n`)).join("");
  return (
    <Modal
      opened
      onClose={close}
      title="New accounts"
      size="xl"
      centered
      closeOnClickOutside={false}
      closeButtonProps={{ "aria-label": "Close" }}
    >
      <Text mb="sm">Copy the passwords now. They are shown only once, and users can change them.</Text>
      <Accounts rows={rows} />
      <Group justify="flex-end" mt="lg">
        <CopyButton value={text}>
          {({ copied, copy }) => (
            <Button variant="default" onClick={copy}>
              {copied ? "Copied" : "Copy"}
            </Button>
          )}
        </CopyButton>
        <Button onClick={close}>Done</Button>
      </Group>
    </Modal>
  );
}
