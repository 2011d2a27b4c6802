import type { User, UserChange } from "../../api/model";

/** The settings of a limited account as they are typed. */
export interface Limits {
  /** One on each line. */
  readonly directories: string;
  readonly owner: string;
  /** In GB. */
  readonly quota: string;
  readonly email: string;
}

const gigabyte = 1e9;

export function limitsOf(user: User | undefined): Limits {
  const owners = [...new Set(user?.directories?.map(({ owner }) => owner))];
  return {
    directories: (user?.directories ?? []).map(({ store, path }) => `${store}:${path}`).join("\n"),
    owner: owners.length === 1 ? (owners[0] ?? "") : "",
    quota: user?.quota === undefined ? "" : String(user.quota / gigabyte),
    email: user?.email ?? "",
  };
}

/** A typed quota in bytes; 0 for none. */
export function quotaOf(text: string): number {
  return Math.round(Number(text) * gigabyte);
}

/** What differs. Directories that are not sent keep their owners. */
export function changesOf(before: Limits, after: Limits): UserChange {
  const directories = after.directories.split("\n").flatMap((line) => line.trim() || []);
  const isMoved = after.directories !== before.directories || after.owner !== before.owner;
  return {
    ...(isMoved && { directories, ...(after.owner !== "" && { owner: after.owner }) }),
    ...(after.quota !== before.quota && { quota: quotaOf(after.quota) }),
    ...(after.email !== before.email && { email: after.email }),
  };
}
