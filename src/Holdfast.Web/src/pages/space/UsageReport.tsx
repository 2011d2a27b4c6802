import { Button } from "@mantine/core";
import { IconChartBar, IconDatabase, IconFiles, IconGauge, IconHistory, IconTrendingUp } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";
import { useState, type ReactNode } from "react";
import { Link } from "react-router";
import { holdfast } from "../../api/holdfast";
import type { Usage, UsageEntry, User } from "../../api/model";
import { ToneBadge } from "../../components/Badge";
import { Card } from "../../components/Card";
import layout from "../../components/layout.module.css";
import { FileLink } from "../../components/links";
import { Metric, Metrics } from "../../components/Metric";
import { Notice } from "../../components/Notice";
import { QueryResult } from "../../components/QueryResult";
import { SelectField } from "../../components/SelectField";
import { Table, type Column } from "../../components/Table";
import { useUrlFilters } from "../../components/useUrlFilters";
import { bytes, count, counted } from "../../formatting/amounts";
import { directoryAddress, nameOf, pathQuery, type Place } from "../../formatting/places";
import { PathLinks } from "../files/PathLinks";
import css from "./UsageReport.module.css";

interface Props {
  readonly place: Place;
  /** The period of the growth; undefined for only the sizes. */
  readonly days?: number;
  /** The limited account whose directory it is. */
  readonly account?: User;
  /** Further filters. */
  readonly children: ReactNode;
}

const [firstEntries, mostEntries] = [50, 1000];
const month = 30 * 86_400_000;
const dayFormat = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium" });
const day = (time: string): string => dayFormat.format(new Date(time));
const change = (size: number): string => (size === 0 ? "0 B" : `${size < 0 ? "−" : "+"}${bytes(Math.abs(size))}`);

/** Address of the page with the sizes in a directory. */
export function spaceAddress(place: Place, days: number | undefined): string {
  const query = new URL(directoryAddress(place), location.href).searchParams;
  if (days !== undefined) query.set("days", String(days));
  return `/space?${query.toString()}`;
}

/** The totals of a directory, and its entries with bars for their sizes. */
export function UsageReport({ place, days, account, children }: Props): ReactNode {
  const [, setWord] = useUrlFilters();
  const [limit, setLimit] = useState(firstEntries);
  const query = { store: place.store, ...pathQuery(place), sort: place.sort, days, limit };
  // The sizes are there at once, while growth and versions can take seconds.
  const [sizes, all] = [useUsage({ ...query, days: undefined }), useUsage(query)];
  const usage = all.isPending ? sizes : all;
  const byHistory = [
    ["growth", "Growth"],
    ["versions", "Versions"],
  ] as const;
  return (
    <>
      {usage.data !== undefined && <Totals usage={usage.data} account={account} now={usage.dataUpdatedAt} />}
      <Card isFull>
        <div className={layout.filters}>
          <div className={css.path}>
            <PathLinks place={place} address={(above) => spaceAddress(above, days)} />
          </div>
          {children}
          <SelectField
            label="Sort by"
            value={place.sort ?? ""}
            onChange={(value) => setWord("sort", value)}
            options={[["", "Size"], ...(days === undefined ? [] : byHistory), ["unused", "Unused longest"]]}
          />
        </div>
        <QueryResult of={usage} what="the sizes" lines={6}>
          {({ entries, has_more: hasMore, since }) =>
            entries.length === 0 ? (
              <Notice icon={IconChartBar} title="No files recorded">
                Sizes are known after a job has copied files from or to this folder.
              </Notice>
            ) : (
              <>
                <Entries entries={entries} directory={place} days={days} hasHistory={since !== undefined} />
                {hasMore && limit < mostEntries && (
                  <Button variant="subtle" fullWidth onClick={() => setLimit(mostEntries)}>
                    Show more
                  </Button>
                )}
              </>
            )
          }
        </QueryResult>
      </Card>
    </>
  );
}

function useUsage(query: Parameters<typeof holdfast.files.usage>[0]) {
  return useQuery({
    queryKey: ["files", "usage", query],
    queryFn: ({ signal }) => holdfast.files.usage(query, signal),
  });
}

function Totals(props: { readonly usage: Usage; readonly account: User | undefined; readonly now: number }): ReactNode {
  const { total, since, disk } = props.usage;
  const { quota, used_bytes: used = 0 } = props.account ?? {};
  return (
    <div className={css.totals}>
      <Metrics>
        <Metric icon={IconFiles} name="Size" value={bytes(total.bytes)} more={counted(total.files, "file")} />
        {quota !== undefined && (
          <Metric
            icon={IconGauge}
            name="Your quota"
            value={bytes(quota)}
            more={used > quota ? `exceeded by ${bytes(used - quota)}` : `${bytes(quota - used)} left`}
            tone={used > quota ? "warn" : "calm"}
          />
        )}
        {since !== undefined && (
          <>
            <Metric
              icon={IconTrendingUp}
              name="Growth"
              value={change(total.growth ?? 0)}
              more={`since ${day(since)}`}
            />
            <Metric
              icon={IconHistory}
              name="Versions"
              value={bytes(total.version_bytes ?? 0)}
              more="replaced and deleted files"
            />
          </>
        )}
        {disk !== undefined && (
          <Metric
            icon={IconDatabase}
            name="Free on the disk"
            value={bytes(disk.free_bytes)}
            more={
              disk.full !== undefined
                ? `full around ${day(disk.full)}`
                : disk.bytes_per_day === undefined
                  ? "a forecast needs a day of runs"
                  : "not full within ten years"
            }
            tone={disk.full !== undefined && Date.parse(disk.full) - props.now < month ? "warn" : "calm"}
          />
        )}
      </Metrics>
    </div>
  );
}

interface EntriesProps {
  readonly entries: readonly UsageEntry[];
  readonly directory: Place;
  readonly days: number | undefined;
  readonly hasHistory: boolean;
}

function Entries({ entries, directory, days, hasHistory }: EntriesProps): ReactNode {
  const largest = Math.max(1, ...entries.map((entry) => entry.bytes + (entry.version_bytes ?? 0)));
  const width = (size = 0) => ({ width: `${(100 * size) / largest}%` });
  const name = (entry: UsageEntry): ReactNode => {
    const place = { store: directory.store, path: entry.path, bytes: entry.path_b64 };
    return (
      <>
        {entry.kind === "directory" ? (
          <Link
            className={`${layout.link ?? ""} ${layout.path ?? ""}`}
            to={spaceAddress({ ...place, sort: directory.sort }, days)}
          >
            {nameOf(entry.path)}/
          </Link>
        ) : (
          <FileLink {...place}>{nameOf(entry.path)}</FileLink>
        )}{" "}
        {entry.unused && <ToneBadge tone="warn">Unused</ToneBadge>}
        {entry.files === 0 && <ToneBadge tone="calm">Deleted</ToneBadge>}
        <div className={css.bar} aria-hidden>
          <span className={css.current} style={width(entry.bytes)} />
          <span className={css.versions} style={width(entry.version_bytes)} />
        </div>
      </>
    );
  };
  const keyed = (key: string | undefined, size: number): ReactNode => (
    <span>
      {bytes(size)}
      <span className={`${css.key ?? ""} ${key ?? ""}`} />
    </span>
  );
  const history: readonly Column<UsageEntry>[] = [
    { name: "Versions", kind: "number", cell: (entry) => keyed(css.versions, entry.version_bytes ?? 0) },
    { name: "Growth", kind: "number", cell: (entry) => change(entry.growth ?? 0) },
  ];
  const columns: readonly Column<UsageEntry>[] = [
    { name: "Name", kind: "wide", cell: (entry) => <div>{name(entry)}</div> },
    { name: "Size", kind: "number", cell: (entry) => keyed(css.current, entry.bytes) },
    ...(hasHistory ? history : []),
    { name: "Files", kind: "number", cell: (entry) => count(entry.files) },
    { name: "Last modified", kind: "number", cell: (entry) => entry.modified !== undefined && day(entry.modified) },
  ];
  return <Table label="Sizes" columns={columns} rows={entries} rowKey={(entry) => entry.path_b64 ?? entry.path} />;
}
