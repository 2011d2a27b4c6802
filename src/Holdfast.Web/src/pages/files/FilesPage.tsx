import { Button, Checkbox } from "@mantine/core";
import { IconDatabase, IconTrash } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { Link, useNavigate, useSearchParams } from "react-router";
import { holdfast } from "../../api/holdfast";
import { Card } from "../../components/Card";
import { choicesOf, copiesOf } from "../../components/copies";
import layout from "../../components/layout.module.css";
import { Loading } from "../../components/Loading";
import { Notice } from "../../components/Notice";
import { Page } from "../../components/Page";
import { QueryResult } from "../../components/QueryResult";
import { RestoreEverything } from "../../components/RestoreEverything";
import { SearchField } from "../../components/SearchField";
import { SelectField } from "../../components/SelectField";
import { useUrlFilters } from "../../components/useUrlFilters";
import { directoryAddress, fileAddress, placeOf } from "../../formatting/places";
import { useJobs } from "../overview/useStatus";
import { DeletedFiles } from "./DeletedFiles";
import { Directory } from "./Directory";
import css from "./FilesPage.module.css";
import { PathLinks } from "./PathLinks";
import { SearchResults } from "./SearchResults";
import { TimeField } from "./TimeField";

/** The directories of a store as they are, or were at any time, and a search over all of them. */
export default function FilesPage(): ReactNode {
  const [word, setWord] = useUrlFilters();
  const [query] = useSearchParams();
  const navigate = useNavigate();
  const stores = useQuery({ queryKey: ["stores"], queryFn: ({ signal }) => holdfast.stores.list(signal) });
  const names = (stores.data?.items ?? []).map(({ name }) => name);
  const jobs = useJobs();
  const copies = copiesOf(jobs.data?.items ?? []).filter(({ entries }) => entries > 0);
  const [text, state] = [word("q"), word("state")];
  const isSearch = text !== "" || state !== "";
  const place = placeOf(query, word("store") || (jobs.data === undefined ? "" : (copies[0]?.source ?? names[0] ?? "")));
  const show = (change: Partial<typeof place>): void => void navigate(directoryAddress({ ...place, ...change }));
  return (
    <Page
      title="Files"
      lead="Browse stores as they are now or were earlier, and restore what was lost."
      actions={
        <>
          {state === "deleted" ? (
            <Button component={Link} to="/files" variant="default">
              All files
            </Button>
          ) : (
            <Button component={Link} to="/files?state=deleted" variant="default" leftSection={<IconTrash size={17} />}>
              Deleted files
            </Button>
          )}
          {copies.length > 0 && <RestoreEverything copies={choicesOf(copies, place.store)} />}
        </>
      }
    >
      <Card isFull>
        <div className={layout.filters}>
          <SearchField className={layout.grow} label="Search in all folders" placeholder="Words, or *.csv" value={text} onChange={(value) => setWord("q", value)} />
          {isSearch ? (
            <>
              <SelectField label="Store" value={word("store")} onChange={(value) => setWord("store", value)} options={[["", "All stores"], ...names.map((name) => [name, name] as const)]} />
              <SelectField label="State" value={state} onChange={(value) => setWord("state", value)} options={[["", "All states"], ["kept", "Synced"], ["failed", "Failed"], ["deleted", "Deleted"]]} />
            </>
          ) : (
            <>
              <SelectField label="Store" value={place.store} onChange={(store) => show({ store, path: "", bytes: undefined, snapshot: undefined })} options={names.map((name) => [name, name] as const)} />
              <SelectField label="Sort by" value={place.sort ?? ""} onChange={(value) => setWord("sort", value)} options={[["", "Name"], ["size", "Size"], ["modified", "Modified"]]} />
              <TimeField store={place.store} value={place.at ?? ""} onChange={(at) => show({ at, snapshot: undefined })} />
            </>
          )}
        </div>
        {state === "deleted" ? (
          <DeletedFiles name={text} store={word("store")} />
        ) : isSearch ? (
          <SearchResults name={text} store={word("store")} state={state} />
        ) : (
          <>
            <div className={css.bar}>
              <PathLinks place={place} />
              {place.path !== "" && (
                <Link className={layout.link} to={fileAddress(place)}>
                  Copies, rules and history
                </Link>
              )}
              <Checkbox label="Show deleted files" checked={place.deleted === undefined} onChange={(event) => setWord("deleted", event.currentTarget.checked ? "" : "no")} />
            </div>
            {place.store !== "" ? (
              <Directory place={place} />
            ) : (
              <QueryResult of={stores} what="the stores">
                {() => names.length > 0 ? <Loading what="the files" lines={6} /> : (
                  <Notice icon={IconDatabase} title="No stores">
                    Files are listed here after the first run of a job.
                  </Notice>
                )}
              </QueryResult>
            )}
          </>
        )}
      </Card>
    </Page>
  );
}
