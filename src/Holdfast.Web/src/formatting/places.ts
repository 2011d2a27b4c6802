import type { Entry } from "../api/model";

/** A file or directory in a store at some time. */
export interface Place {
  readonly store: string;
  /** Empty for the whole store. */
  readonly path: string;
  /** The bytes of a path that is not UTF-8, in Base64. */
  readonly bytes?: string | undefined;
  /** As it was at this time (ISO 8601); undefined for now. */
  readonly at?: string | undefined;
  /** The name of the snapshot that `at` stands for: several can be of one second. */
  readonly snapshot?: string | undefined;
  /** "no" when deleted files are hidden. */
  readonly deleted?: string | undefined;
  /** What directories are sorted by; undefined for folders first, then by name. */
  readonly sort?: string | undefined;
}

/** How requests name a path: by its bytes when it is not UTF-8. */
export function pathQuery({ path, bytes }: Pick<Place, "path" | "bytes">): { path: string } | { path_b64: string } {
  return bytes === undefined ? { path } : { path_b64: bytes };
}

/** The path of a row in its copy, where a source of a list has a directory. */
export function pathInCopy(row: Pick<Entry, "path" | "path_b64" | "copy_path" | "copy_path_b64">): Pick<Place, "path" | "bytes"> {
  return row.copy_path === undefined ? { path: row.path, bytes: row.path_b64 } : { path: row.copy_path, bytes: row.copy_path_b64 };
}

/** How requests name a path at a time. */
export function placeQuery({ at, snapshot, ...path }: Omit<Place, "store">): ReturnType<typeof pathQuery> & { at?: string; snapshot?: string } {
  return { ...pathQuery(path), ...(snapshot !== undefined ? { snapshot } : at !== undefined && { at }) };
}

/** Address of the page that lists a directory. */
export function directoryAddress({ store, ...rest }: Place): string {
  return `/files?${search({ store, ...rest })}`;
}

/** Address of the page of one file or directory. */
export function fileAddress({ store, ...rest }: Place): string {
  return `/files/${encodeURIComponent(store)}?${search(rest)}`;
}

/** The place that an address names. */
export function placeOf(query: URLSearchParams, store: string): Place {
  const word = (name: string): string | undefined => query.get(name) ?? undefined;
  return { store, path: word("path") ?? "", bytes: word("path_b64"), at: word("at"), snapshot: word("snapshot"), deleted: word("deleted"), sort: word("sort") };
}

export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** The directories above a path, from the top, and the path itself. */
export function pathParts({ path, bytes }: Pick<Place, "path" | "bytes">): { name: string; path: string; bytes?: string }[] {
  if (path === "") return [];
  const names = path.split("/");
  const raw = bytes === undefined ? undefined : atob(bytes).split("/");
  return names.map((name, index) => ({ name, path: names.slice(0, index + 1).join("/"), ...(raw !== undefined && { bytes: btoa(raw.slice(0, index + 1).join("/")) }) }));
}

/** A moment as the value of a date and time field, in the reader's time zone. */
export function fieldValue(moment: string | undefined): string {
  if (moment === undefined) return "";
  const date = new Date(moment);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
}

/** The moment that a date and time field shows; undefined when it is empty or incomplete. */
export function momentOf(value: string): string | undefined {
  const date = new Date(value);
  return value === "" || Number.isNaN(date.getTime()) ? undefined : date.toISOString();
}

/** What a restore to another store asks for: the files of a time, or without one all, also deleted ones. */
export function versionAt(at: string | undefined): { at?: string; with_deleted: boolean } {
  return at === undefined ? { with_deleted: true } : { at, with_deleted: false };
}

/** The time at which an entry of a directory is restored; undefined for the last version of each file. */
export function restoreTime(entry: { kind: string; deleted?: string | undefined }, shownAt: string | undefined, isInOrigin = false): string | undefined {
  if (entry.deleted === undefined) return shownAt;
  // The files of a directory can have been deleted over several runs, so that no single time has them all.
  // The last version of a file can be in an archive, which is of no time.
  return (entry.kind === "directory" || isInOrigin) && shownAt === undefined ? undefined : before(entry.deleted);
}

/** The last second in which something was there that was deleted or replaced at this time. */
export function before(moment: string): string {
  return new Date(new Date(moment).getTime() - 1000).toISOString();
}

// The path is for people; where there are bytes, they are what is meant.
function search({ store, path, bytes, at, snapshot, deleted, sort }: Partial<Place>): string {
  const words = { store, path, path_b64: bytes, at, snapshot, deleted, sort };
  return new URLSearchParams(Object.entries(words).filter((word): word is [string, string] => word[1] !== undefined && word[1] !== "")).toString();
}
