import { Tooltip } from "@mantine/core";
import { IconFileOff } from "@tabler/icons-react";
import type { ReactNode } from "react";
import type { Copy } from "../../api/model";
import { StateBadge } from "../../components/Badge";
import layout from "../../components/layout.module.css";
import { Notice } from "../../components/Notice";
import { DateTime } from "../../components/RelativeTime";
import { Table, type Column } from "../../components/Table";
import { bytes } from "../../formatting/amounts";
import { before } from "../../formatting/places";
import { DownloadButton } from "./DownloadButton";
import { FileRestore } from "./FileRestore";
import css from "./DirectoryTable.module.css";

interface Props {
  readonly copies: readonly Copy[];
  /** The store that the file was copied from. */
  readonly origin: string;
}

/** The copies and older versions of a file, with what can be done with each. */
export function CopyTable({ copies, origin }: Props): ReactNode {
  if (copies.length === 0) return <Notice icon={IconFileOff} title="No known copies" />;
  const columns: readonly Column<Copy>[] = [
    { name: "Copy", kind: "wide", cell: (copy) => <Name copy={copy} /> },
    { name: "State", kind: "tight", cell: (copy) => <StateBadge state={copy.state} /> },
    { name: "Size", kind: "number", cell: (copy) => (copy.bytes === undefined ? "" : bytes(copy.bytes)) },
    { name: "Modified", cell: (copy) => copy.modified !== undefined && <DateTime at={copy.modified} /> },
    { name: "Replaced or deleted", cell: (copy) => copy.until !== undefined && <DateTime at={copy.until} /> },
    { name: "SHA-256", kind: "tight", cell: (copy) => copy.hash !== undefined && <Hash hash={copy.hash} /> },
    { name: "Actions", kind: "actions", cell: (copy) => <Actions copy={copy} origin={origin} /> },
  ];
  return <Table label="Copies" columns={columns} rows={copies} rowKey={(copy) => `${copy.store} ${copy.state} ${copy.path} ${copy.until ?? ""}`} />;
}

function Name({ copy }: { readonly copy: Copy }): ReactNode {
  // Buttons take the place of the command that the message of an older version ends with.
  const note = copy.run === undefined ? copy.message : `replaced or removed by run ${copy.run} (${copy.job ?? ""})`;
  return (
    <span>
      <strong>{copy.store}</strong>
      <br />
      <span className={`${layout.faint ?? ""} ${layout.small ?? ""}`}>{note}</span>
    </span>
  );
}

function Actions({ copy, origin }: { readonly copy: Copy; readonly origin: string }): ReactNode {
  if (copy.state !== "present" && copy.state !== "trash") return null;
  const place = { store: copy.store, path: copy.path, bytes: copy.path_b64, at: copy.until === undefined ? undefined : before(copy.until) };
  const isDirectory = copy.state === "present" && copy.bytes === undefined;
  return (
    <span className={css.actions}>
      <DownloadButton place={place} isDirectory={isDirectory} size="xs" />
      <FileRestore place={place} origin={copy.store === origin ? undefined : origin} isDirectory={isDirectory} size="xs" />
    </span>
  );
}

function Hash({ hash }: { readonly hash: string }): ReactNode {
  return (
    <Tooltip label={`SHA-256 ${hash}`} multiline maw={340}>
      <span className={layout.path} tabIndex={0}>
        {hash.slice(0, 8)}
      </span>
    </Tooltip>
  );
}
