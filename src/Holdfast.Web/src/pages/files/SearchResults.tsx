import { IconFileSearch } from "@tabler/icons-react";
import type { ReactNode } from "react";
import { Link } from "react-router";
import { holdfast } from "../../api/holdfast";
import type { FileRow } from "../../api/model";
import { StateBadge } from "../../components/Badge";
import layout from "../../components/layout.module.css";
import { FileLink } from "../../components/links";
import { Notice } from "../../components/Notice";
import { PagedList } from "../../components/PagedList";
import { DateTime, RelativeTime } from "../../components/RelativeTime";
import { Table, type Column } from "../../components/Table";
import { bytes } from "../../formatting/amounts";
import { before, directoryAddress, pathInCopy, restoreTime, type Place } from "../../formatting/places";
import css from "./DirectoryTable.module.css";
import { DownloadButton } from "./DownloadButton";
import { FileRestore } from "./FileRestore";

const columns: readonly Column<FileRow>[] = [
  { name: "Name", kind: "wide", cell: (file) => <Name file={file} /> },
  { name: "Store", cell: (file) => file.store },
  { name: "State", kind: "tight", cell: (file) => <StateBadge state={file.state} /> },
  { name: "Size", kind: "number", cell: (file) => (file.bytes === undefined ? "" : bytes(file.bytes)) },
  { name: "Modified", kind: "number", cell: (file) => file.modified !== undefined && <DateTime at={file.modified} /> },
  { name: "Actions", kind: "actions", cell: (file) => file.state === "kept" && <Actions file={file} /> },
];

const ownColumns = columns.filter(({ name }) => name !== "Store" && name !== "State");

interface Props {
  readonly name: string;
  readonly store: string;
  /** The directory of a limited account; undefined for others. */
  readonly path?: string;
  readonly state: string;
}

/** Files of all directories whose paths match words and patterns. */
export function SearchResults({ name, store, path, state }: Props): ReactNode {
  return (
    <PagedList
      query={["files", name, store, path, state]}
      what="the files"
      ask={(after, signal) => holdfast.files.search({ q: name, store, path, state, after, limit: 100 }, signal)}
      empty={
        <Notice icon={IconFileSearch} title="No files found">
          {name === "" ? "No run has recorded such a file." : `No recorded path matches "${name}".`}
        </Notice>
      }
    >
      {(files) => <Table label="Search results" columns={path === undefined ? columns : ownColumns} rows={files} rowKey={(file) => `${file.job} ${file.store} ${file.path_b64 ?? file.path}`} isFaint={(file) => file.deleted !== undefined} />}
    </PagedList>
  );
}

function Name({ file }: { readonly file: FileRow }): ReactNode {
  const place = placeOfFile(file);
  return (
    <>
      {file.kind === "directory" ? (
        <Link className={`${layout.link ?? ""} ${layout.path ?? ""}`} to={directoryAddress(place)}>
          {file.path}/
        </Link>
      ) : (
        <FileLink {...place} />
      )}
      {file.deleted !== undefined && (
        <span className={layout.small}>
          {" "}
          deleted <RelativeTime at={file.deleted} />
        </span>
      )}
    </>
  );
}

function Actions({ file }: { readonly file: FileRow }): ReactNode {
  const place = { ...placeOfFile(file), at: restoreTime({ kind: file.kind ?? "file", deleted: file.deleted }, undefined) };
  return (
    <span className={css.actions}>
      <DownloadButton place={place} isDirectory={file.kind === "directory"} size="xs" />
      <FileRestore place={place} origin={file.origin} isDirectory={file.kind === "directory"} size="xs" />
    </span>
  );
}

// What was deleted is shown as it was last.
function placeOfFile(file: FileRow): Place {
  return { store: file.store, ...pathInCopy(file), at: file.deleted === undefined ? undefined : before(file.deleted) };
}
