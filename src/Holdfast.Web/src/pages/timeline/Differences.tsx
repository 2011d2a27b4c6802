import { IconChevronRight } from "@tabler/icons-react";
import { useState, type ReactNode } from "react";
import { holdfast } from "../../api/holdfast";
import type { Difference, Snapshot } from "../../api/model";
import layout from "../../components/layout.module.css";
import { FileLink } from "../../components/links";
import { PagedList } from "../../components/PagedList";
import { bytes } from "../../formatting/amounts";
import { snapshotName } from "../../formatting/snapshots";
import { dateTime } from "../../formatting/times";
import { Comparison, Preview } from "../../preview/Preview";
import css from "./TimelinePage.module.css";

interface Props {
  readonly store: string;
  readonly from: Snapshot;
  readonly to: Snapshot;
}

const words: Readonly<Record<string, string>> = {
  added: "Added",
  changed: "Changed",
  renamed: "Renamed",
  removed: "Deleted",
};

/** The files that differ between two snapshots. Each opens to show its content. */
export function Differences(props: Props): ReactNode {
  const query = { store: props.store, from: snapshotName(props.from), to: snapshotName(props.to) };
  return (
    <PagedList
      query={["differences", query.store, query.from, query.to]}
      what="the changes"
      ask={(after, signal) => holdfast.snapshots.diff({ ...query, after, limit: 50 }, signal)}
      empty={<span className={layout.faint}>No files differ.</span>}
    >
      {(differences) => (
        <ul className={css.differences} aria-label="Changes">
          {differences.map((difference) => (
            <Item
              key={`${difference.kind} ${difference.path_b64 ?? difference.path}`}
              difference={difference}
              {...props}
            />
          ))}
        </ul>
      )}
    </PagedList>
  );
}

function Item({ difference, store, from, to }: Props & { readonly difference: Difference }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const { change, path, kind, parts = [] } = difference;
  const sideOf = (snapshot: Snapshot) => ({
    place: { store, path, bytes: difference.path_b64, at: snapshot.time, snapshot: snapshotName(snapshot) },
    label: dateTime(new Date(snapshot.time)),
  });
  const { place } = sideOf(change === "removed" ? from : to);
  const line = (
    <>
      <span className={css.change} data-change={change}>
        {words[change] ?? change}
      </span>
      <span className={layout.path}>
        {difference.from !== undefined && `${difference.from} → `}
        {path === "" ? "." : path}
        {kind === "directory" && "/"}
      </span>
      <span className={css.size}>
        {parts.length > 0 && !parts.includes("content")
          ? parts.join(", ")
          : difference.bytes !== undefined && bytes(difference.bytes)}
      </span>
    </>
  );
  if (kind !== "file") return <li className={css.difference}>{line}</li>;
  return (
    <li>
      <button type="button" className={css.difference} aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        {line}
        <IconChevronRight size={16} aria-hidden />
      </button>
      {isOpen && (
        <div className={css.opened}>
          {parts.includes("content") ? (
            <Comparison before={sideOf(from)} after={sideOf(to)} />
          ) : (
            <Preview place={place} />
          )}
          <FileLink {...place}>All versions of this file</FileLink>
        </div>
      )}
    </li>
  );
}
