import type { ReactNode } from "react";
import { useSearchParams } from "react-router";
import { directoryAround, useAccount } from "../../api/account";
import type { AccountDirectory, User } from "../../api/model";
import { QueryResult } from "../../components/QueryResult";
import { SelectField } from "../../components/SelectField";
import { placeOf, type Place } from "../../formatting/places";

/** Where a limited account is. */
interface Own {
  readonly account: User;
  /** The directory of the account that the place is in. */
  readonly top: AccountDirectory;
  readonly place: Place;
  /** Selects another directory of the account; nothing if it has only one. */
  readonly choice: ReactNode;
}

const nameOf = ({ store, path }: AccountDirectory): string => (path === "" ? store : `${store}/${path}`);

/** Finds the place that the address names. Outside the directories of the account, that is the first of them. */
export function OwnPlace({ children }: { readonly children: (own: Own) => ReactNode }): ReactNode {
  const [query, setQuery] = useSearchParams();
  return (
    <QueryResult of={useAccount()} what="your folders">
      {(account) => {
        const [all, named] = [account.directories ?? [], placeOf(query, query.get("store") ?? "")];
        const around = directoryAround(all, named);
        const top = around ?? all[0];
        if (top === undefined) return null;
        const place = around === undefined ? { ...named, store: top.store, path: top.path, bytes: undefined } : named;
        const choose = (name: string): void => {
          const { store, path } = all.find((one) => nameOf(one) === name) ?? top;
          setQuery({ store, path, ...(query.has("q") && { q: query.get("q") ?? "" }) });
        };
        const options = all.map((one) => [nameOf(one), nameOf(one)] as const);
        const choice = all.length > 1 && (
          <SelectField label="Folder" value={nameOf(top)} onChange={choose} options={options} />
        );
        return children({ account, top, place, choice });
      }}
    </QueryResult>
  );
}
