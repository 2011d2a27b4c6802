import { IconDatabase } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { useNavigate, useSearchParams } from "react-router";
import { useIsLimited } from "../../api/account";
import { holdfast } from "../../api/holdfast";
import { copiesOf } from "../../components/copies";
import { Notice } from "../../components/Notice";
import { Page } from "../../components/Page";
import { QueryResult } from "../../components/QueryResult";
import { SelectField } from "../../components/SelectField";
import { useUrlFilters } from "../../components/useUrlFilters";
import { placeOf } from "../../formatting/places";
import { OwnPlace } from "../own/OwnPlace";
import { useJobs } from "../overview/useStatus";
import { spaceAddress, UsageReport } from "./UsageReport";

const periods = [
  ["1", "1 day"],
  ["7", "7 days"],
  ["", "30 days"],
  ["365", "1 year"],
] as const;

/** What takes the space, as the last runs recorded it. */
export default function SpacePage(): ReactNode {
  return (
    <Page title="Space" lead="What takes the space, as the last runs recorded it.">
      {useIsLimited() ? (
        <OwnPlace>
          {({ account, place, choice }) => (
            <UsageReport place={place} account={account}>
              {choice}
            </UsageReport>
          )}
        </OwnPlace>
      ) : (
        <Stores />
      )}
    </Page>
  );
}

function Stores(): ReactNode {
  const [[word, setWord], [query], navigate] = [useUrlFilters(), useSearchParams(), useNavigate()];
  const stores = useQuery({ queryKey: ["stores"], queryFn: ({ signal }) => holdfast.stores.list(signal) });
  const jobs = useJobs();
  const days = Number(word("days")) || 30;
  return (
    <QueryResult of={jobs} what="the jobs">
      {({ items }) => {
        const first = copiesOf(items).find(({ entries }) => entries > 0);
        const place = placeOf(query, word("store") || (first?.source ?? ""));
        if (place.store === "")
          return (
            <Notice icon={IconDatabase} title="No files recorded">
              Sizes are known after the first run of a backup.
            </Notice>
          );
        const names = new Set([...(stores.data?.items ?? []).map(({ name }) => name), place.store]);
        return (
          <UsageReport place={place} days={days}>
            <SelectField
              label="Store"
              value={place.store}
              onChange={(store) => void navigate(spaceAddress({ store, path: "", sort: place.sort }, days))}
              options={[...names].map((name) => [name, name] as const)}
            />
            <SelectField
              label="Growth in"
              value={days === 30 ? "" : String(days)}
              onChange={(value) => setWord("days", value)}
              options={periods}
            />
          </UsageReport>
        );
      }}
    </QueryResult>
  );
}
