import { Button } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { Fragment, useState, type ReactNode } from "react";
import { Link } from "react-router";
import { holdfast } from "../../api/holdfast";
import type { ProtectedCopy, ProtectionGap } from "../../api/model";
import { useHasRole } from "../../api/session";
import { Card } from "../../components/Card";
import layout from "../../components/layout.module.css";
import { PropertyList } from "../../components/PropertyList";
import { QueryResult } from "../../components/QueryResult";
import { RelativeTime } from "../../components/RelativeTime";
import { entryAddress } from "../../configuration/sections";
import { bytes, counted } from "../../formatting/amounts";
import { massChangeOf, snapshotName } from "../../formatting/snapshots";
import { timelineAddress } from "../timeline/address";
import css from "./Protection.module.css";

const mostCopies = 4;
const mostDetails = 4;
const day = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium" });

/** What has copies and where, and what has none. */
export function Protection(): ReactNode {
  // Events that change the status refresh it too.
  const protection = useQuery({
    queryKey: ["status", "protection"],
    queryFn: ({ signal }) => holdfast.protection(signal),
    refetchInterval: 60_000,
  });
  return (
    <QueryResult of={protection} what="what is protected">
      {({ copies, gaps }) =>
        copies.length > 0 && (
          <>
            <Copies copies={copies} />
            <Gaps gaps={gaps} copies={copies} />
          </>
        )
      }
    </QueryResult>
  );
}

function Copies({ copies }: { readonly copies: readonly ProtectedCopy[] }): ReactNode {
  const [showsAll, showAll] = useState(false);
  // Those without a complete copy come first.
  const sorted = copies.toSorted(
    (left, right) => Number(left.complete !== undefined) - Number(right.complete !== undefined),
  );
  const more = copies.length > mostCopies && (
    <Button variant="subtle" size="compact-sm" onClick={() => showAll(!showsAll)}>
      {showsAll ? "Show fewer" : `Show all ${copies.length}`}
    </Button>
  );
  return (
    <Card title="Copies of your data" beside={more}>
      <ul className={css.list}>
        {sorted.slice(0, showsAll ? undefined : mostCopies).map((copy) => (
          <Copy key={`${copy.job} ${copy.store}`} copy={copy} />
        ))}
      </ul>
    </Card>
  );
}

function Copy({
  copy: {
    job,
    sources,
    location,
    complete,
    since,
    files,
    bytes: size,
    is_encrypted: isEncrypted,
    restored,
    mass_change: mass,
  },
}: {
  readonly copy: ProtectedCopy;
}): ReactNode {
  return (
    <li>
      <p className={css.route}>
        <Link className={layout.link} to={`/jobs/${encodeURIComponent(job)}`}>
          {sources.join(", ")}
        </Link>{" "}
        <span className={layout.faint}>to</span> {location}
      </p>
      <PropertyList
        items={[
          [
            "Last complete copy",
            complete === undefined ? (
              <span className={css.lacking}>none yet</span>
            ) : (
              <RelativeTime at={complete} isPast />
            ),
          ],
          ["Since", since && day.format(new Date(since))],
          ["Size", files === undefined ? undefined : `${counted(files, "file")}, ${bytes(size ?? 0)}`],
          ["Encrypted", isEncrypted ? "yes" : "no"],
          ["Proven by a restore", <RelativeTime at={restored} never="not yet" isPast />],
        ]}
      />
      {mass !== undefined && (
        <p className={css.mass}>
          {massChangeOf(mass)?.text} <RelativeTime at={mass.time} isPast />.{" "}
          <Link to={timelineAddress({ store: mass.store, job, snapshot: snapshotName(mass) })}>See what changed</Link>
        </p>
      )}
    </li>
  );
}

type Line = readonly [text: ReactNode, action?: string, address?: string];

function Gaps({
  gaps,
  copies,
}: {
  readonly gaps: readonly ProtectionGap[];
  readonly copies: readonly ProtectedCopy[];
}): ReactNode {
  const isAdmin = useHasRole("admin");
  const channels = useQuery({
    queryKey: ["notifications"],
    queryFn: ({ signal }) => holdfast.notifications.list(signal),
  });
  const near = new Set(
    copies
      .flatMap(({ sources }) => sources)
      .filter((source) => copies.every((copy) => copy.shares_disk || !copy.sources.includes(source))),
  );
  const directories = gaps.filter(({ kind }) => kind === "directory");
  const lines: Line[] = [
    ...(near.size > 0
      ? [
          [
            <>
              All copies of <strong>{some([...near])}</strong> are on the same disk, and would be lost with it.
            </>,
            "Add a backup",
            "/start",
          ] as const,
        ]
      : []),
    ...(directories.length > 0 ? [[<Directories gaps={directories} />] as const] : []),
    ...gaps.filter((gap) => !directories.includes(gap)).map(lineOf),
    ...(channels.data?.items.length === 0
      ? [["Nobody is told when a backup fails.", "Add email", entryAddress("channels")] as const]
      : []),
  ];
  if (lines.length === 0) return null;
  return (
    <Card title="Not protected">
      <ul className={css.list}>
        {lines.map(([text, action, address], at) => (
          <li key={at} className={css.gap}>
            <span>{text}</span>
            {isAdmin && address !== undefined && (
              <Link className={layout.link} to={address}>
                {action}
              </Link>
            )}
          </li>
        ))}
      </ul>
    </Card>
  );
}

// Only administrators get these.
function Directories({ gaps }: { readonly gaps: readonly ProtectionGap[] }): ReactNode {
  const links = gaps.map(({ subject, details }, at) => (
    <Fragment key={subject}>
      {at > 0 && ", "}
      <Link to={`/start?from=${encodeURIComponent(subject)}`}>{subject}</Link>
      {details.length > 0 && ` (except for ${some(details)})`}
    </Fragment>
  ));
  return <>No job copies {links}.</>;
}

function lineOf({ kind, subject, details }: ProtectionGap): Line {
  const name = <strong>{subject}</strong>;
  if (kind === "filters")
    return [
      <>
        The job {name} leaves out files by its rules: <span className={layout.path}>{some(details)}</span>
      </>,
      "Edit",
      entryAddress("jobs", subject),
    ];
  if (kind === "container") return [<>No backup has {name}.</>, "Add a store", entryAddress("stores")];
  return [`This list may be incomplete: ${subject}.`];
}

const some = (all: readonly string[]): string =>
  all.slice(0, mostDetails).join(", ") + (all.length > mostDetails ? ` and ${all.length - mostDetails} more` : "");
