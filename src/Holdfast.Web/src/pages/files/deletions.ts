import type { FileRestore, FileRow } from "../../api/model";

/** Tells a deleted file from others, whichever copy of it was found. */
export function keyOf({ origin, path, path_b64: bytes }: FileRow): string {
  return `${origin ?? ""} ${bytes ?? path}`;
}

/** Deleted files, the latest first, each once. */
export function newestFirst(files: readonly FileRow[]): readonly FileRow[] {
  const known = new Map<string, FileRow>();
  for (const file of files) if (file.kind !== "directory" && file.origin !== undefined && !known.has(keyOf(file))) known.set(keyOf(file), file);
  return [...known.values()].toSorted((left, right) => (right.deleted ?? "").localeCompare(left.deleted ?? "") || left.path.localeCompare(right.path));
}

/** The requests that restore deleted files to where they were: one for each copy that they come from. */
export function restoresOf(files: readonly FileRow[]): readonly Omit<FileRestore, "force" | "dry_run">[] {
  const groups = new Map<string, FileRow[]>();
  for (const file of files) {
    const group = JSON.stringify([file.store, file.origin]);
    groups.set(group, [...(groups.get(group) ?? []), file]);
  }
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first?.origin === undefined) return [];
    return [{ store: first.store, to: first.origin, path: "", chosen_b64: group.map(bytesOf), with_deleted: true }];
  });
}

function bytesOf({ path, path_b64: bytes }: FileRow): string {
  return bytes ?? btoa(String.fromCharCode(...new TextEncoder().encode(path)));
}
