import { useQuery } from "@tanstack/react-query";
import { holdfast } from "./holdfast";
import type { AccountDirectory, Role } from "./model";
import { useUser } from "./session";

/** Whether the user sees only the files in some directories. */
export function useIsLimited(): boolean {
  return useUser().role === "limited";
}

/** The role that reading and restoring the shown files requires. A limited account is shown only its own. */
export function useFileRole(): Role {
  return useIsLimited() ? "limited" : "operator";
}

/** The limited account that is signed in. For others the query stays pending. */
export function useAccount() {
  return useQuery({
    queryKey: ["account"],
    queryFn: ({ signal }) => holdfast.account.get(signal),
    enabled: useIsLimited(),
  });
}

/** The outermost of some directories that a path is in. */
export function directoryAround(
  directories: readonly AccountDirectory[],
  { store, path }: { readonly store: string; readonly path: string },
): AccountDirectory | undefined {
  return directories
    .filter((one) => one.store === store && (one.path === "" || `${path}/`.startsWith(`${one.path}/`)))
    .toSorted((left, right) => left.path.length - right.path.length)[0];
}
