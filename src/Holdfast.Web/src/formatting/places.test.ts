import { expect, it } from "vitest";
import { before, directoryAddress, fieldValue, momentOf, pathParts, placeOf, restoreTime } from "./places";

it("an address holds store, path and time", () => {
  expect(directoryAddress({ store: "lab", path: "a b/ü&c", at: "2026-11-21T12:00:00.000Z" })).toBe("/files?store=lab&path=a+b%2F%C3%BC%26c&at=2026-11-21T12%3A00%3A00.000Z");
  expect(directoryAddress({ store: "lab", path: "" })).toBe("/files?store=lab");
  const place = { store: "lab", path: "a b/\ufffd", bytes: btoa("a b/\xff"), at: "2026-11-21T12:00:00.000Z", deleted: "no", sort: "size" };
  expect(placeOf(new URL(directoryAddress(place), "http://localhost").searchParams, "lab")).toEqual(place);
});

it("each directory above a path that is not UTF-8 keeps its own bytes", () => {
  const bytes = btoa("odd\xff/na\xefve");
  expect(pathParts({ path: "odd\ufffd/na\ufffdve", bytes })).toEqual([
    { name: "odd\ufffd", path: "odd\ufffd", bytes: btoa("odd\xff") },
    { name: "na\ufffdve", path: "odd\ufffd/na\ufffdve", bytes },
  ]);
  expect(pathParts({ path: "" })).toEqual([]);
});

it("a time field shows the same moment that it was given", () => {
  expect(momentOf(fieldValue("2026-11-21T12:34:56.000Z"))).toBe("2026-11-21T12:34:56.000Z");
  expect(momentOf("")).toBeUndefined();
  expect(momentOf("no time")).toBeUndefined();
  expect(before("2026-11-21T12:00:00Z")).toBe("2026-11-21T11:59:59.000Z");
});

it("a deleted directory is restored with all its files, and a deleted file as it was last", () => {
  const deleted = "2026-11-21T12:00:00Z";
  expect(restoreTime({ kind: "directory", deleted }, undefined)).toBeUndefined();
  expect(restoreTime({ kind: "directory", deleted }, "2026-11-22T00:00:00Z")).toBe(before(deleted));
  expect(restoreTime({ kind: "file", deleted }, undefined)).toBe(before(deleted));
  expect(restoreTime({ kind: "file", deleted }, undefined, true)).toBeUndefined();
});
