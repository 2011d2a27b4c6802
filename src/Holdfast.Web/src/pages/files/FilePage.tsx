import { Button } from "@mantine/core";
import { IconFileOff } from "@tabler/icons-react";
import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { useParams, useSearchParams } from "react-router";
import { useIsLimited } from "../../api/account";
import { holdfast } from "../../api/holdfast";
import type { Version } from "../../api/model";
import { ToneBadge } from "../../components/Badge";
import { Card } from "../../components/Card";
import { Disclosure } from "../../components/Disclosure";
import { Notice } from "../../components/Notice";
import { Page } from "../../components/Page";
import { QueryResult } from "../../components/QueryResult";
import { Timeline, TimelineLayout } from "../../components/Timeline";
import { bytes } from "../../formatting/amounts";
import { fileAddress, nameOf, pathQuery, placeOf, type Place } from "../../formatting/places";
import { CopyTable } from "./CopyTable";
import { HistoryTable } from "./HistoryTable";
import { PathLinks } from "./PathLinks";
import { RuleList } from "./RuleList";
import { VersionCard } from "./VersionCard";

/** One file: its versions on a timeline, its copies, the rules that apply to it, and its history. */
export default function FilePage(): ReactNode {
  const { store = "" } = useParams();
  const [query] = useSearchParams();
  const place = placeOf(query, store);
  const isLimited = useIsLimited();
  const versions = useInfiniteQuery({
    queryKey: ["files", "versions", store, place.bytes ?? place.path],
    queryFn: ({ pageParam, signal }) => holdfast.files.versions({ ...pathQuery(place), store, after: pageParam }, signal),
    initialPageParam: undefined as string | undefined,
    getNextPageParam: (last) => last.next,
  });
  return (
    <Page title={nameOf(place.path)} above={<PathLinks place={place} />}>
      <QueryResult of={versions} what="the file" lines={8}>
        {({ pages }) => {
          const all = pages.flatMap(({ items }) => items);
          const [file, selected] = [pages[0], select(all, place)];
          if (file === undefined || selected === undefined)
            return isLimited ? <Notice icon={IconFileOff} title="No saved version" /> : <Details place={place} />;
          const points = all.map((version) => ({
            to: fileAddress({ ...place, at: version.saved, snapshot: version.snapshot }),
            time: version.saved,
            isSelected: version === selected,
            tone: version.kept ? undefined : ("calm" as const),
            badge: version.current ? <ToneBadge tone="good">Current</ToneBadge> : !version.kept && <ToneBadge tone="calm">Expired</ToneBadge>,
            summary: isLimited ? bytes(version.bytes) : `${bytes(version.bytes)}, in ${version.store}`,
          }));
          const more = versions.hasNextPage && (
            <Button variant="subtle" fullWidth loading={versions.isFetchingNextPage} onClick={() => void versions.fetchNextPage()}>
              Show older versions
            </Button>
          );
          return (
            <>
              <TimelineLayout list={<><Timeline label="Versions" points={points} />{more}</>}>
                <VersionCard file={file} version={selected} previous={all.slice(all.indexOf(selected) + 1).find(({ kept }) => kept)} />
              </TimelineLayout>
              {!isLimited && (
                <Disclosure title="Copies, rules and history">
                  <Details place={place} />
                </Disclosure>
              )}
            </>
          );
        }}
      </QueryResult>
    </Page>
  );
}

// Without a time, people look for what they do not have.
function select(versions: readonly Version[], { at, snapshot }: Place): Version | undefined {
  const isWanted = ({ saved, kept, current }: Version): boolean => (at === undefined ? kept && !current : Date.parse(saved) <= Date.parse(at));
  return versions.find((version) => version.snapshot === snapshot) ?? versions.find(isWanted) ?? versions[0];
}

function Details({ place }: { readonly place: Place }): ReactNode {
  const { store } = place;
  const found = useQuery({
    queryKey: ["files", "explain", store, place.bytes ?? place.path],
    queryFn: ({ signal }) => holdfast.files.explain({ ...pathQuery(place), store }, signal),
  });
  return (
    <QueryResult of={found} what="the copies" lines={8}>
      {({ copies, decisions, history, origin }) => (
        <>
          <Card title="Copies and versions" isFull>
            <CopyTable copies={copies} origin={origin ?? store} />
          </Card>
          <Card title="Rules">
            <RuleList decisions={decisions} />
          </Card>
          <Card title="History" isFull>
            <HistoryTable steps={history} />
          </Card>
        </>
      )}
    </QueryResult>
  );
}
