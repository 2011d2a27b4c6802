import { useQuery, useQueryClient } from "@tanstack/react-query";
import { createContext, use } from "react";
import { holdfast } from "./holdfast";
import type { Identity, Role } from "./model";
import { Problem } from "./problem";

export const sessionKey = ["session"];

/** The signed-in user, or the page to show instead: the sign-in form, or the form for the first account. */
export type Session = Identity | "signed-out" | "setup";

/** The current session; it decides which page is shown. */
export function useSession() {
  return useQuery({ queryKey: sessionKey, queryFn: ({ signal }) => session(signal), staleTime: Infinity });
}

async function session(signal: AbortSignal): Promise<Session> {
  try {
    return await holdfast.session.get(signal);
  } catch (error) {
    if (!(error instanceof Problem) || error.status !== 401) throw error;
    return (await holdfast.setup.get(signal)).needed ? "setup" : "signed-out";
  }
}

export const UserContext = createContext<Identity | undefined>(undefined);

/** The signed-in user. */
export function useUser(): Identity {
  const user = use(UserContext);
  if (user === undefined) throw new Error("useUser needs a signed-in user");
  return user;
}

const order: readonly string[] = ["limited", "viewer", "operator", "admin"] satisfies Role[];

/** Whether the user has at least a role. The daemon decides in any case; the dashboard only disables what it would refuse. */
export function useHasRole(role: Role): boolean {
  return order.indexOf(useUser().role) >= order.indexOf(role);
}

/** Signs a user in or out, and clears the cache of the session before. */
export function useSetSession(): (session: Session) => void {
  const client = useQueryClient();
  return (session) => {
    // The session query stays: the app listens to it.
    client.removeQueries({ predicate: ({ queryKey }) => queryKey[0] !== sessionKey[0] });
    client.setQueryData(sessionKey, session);
  };
}
