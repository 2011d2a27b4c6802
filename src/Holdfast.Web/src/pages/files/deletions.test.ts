import { expect, it } from "vitest";
import type { FileRow } from "../../api/model";
import { newestFirst, restoresOf } from "./deletions";

const file = (path: string, deleted: string, store = "cloud", job = "backup"): FileRow => ({ job, store, path, origin: "data", deleted, state: "kept" });

it("a deleted file with two copies is one file, and the latest come first", () => {
  const files = newestFirst([file("a", "2026-12-01T00:00:00Z"), file("b", "2026-12-02T00:00:00Z"), file("a", "2026-12-01T00:00:00Z", "disk")]);
  expect(files.map(({ path, store }) => `${store}:${path}`)).toEqual(["cloud:b", "cloud:a"]);
});

it("files of one copy come back with one request, whenever they were deleted", () => {
  const files = [file("ä", "2026-12-02T00:00:00Z"), file("b", "2026-12-01T00:00:00Z"), file("c", "2026-12-02T00:00:00Z", "disk", "mirror"), file("d", "2026-12-01T00:00:00Z", "disk", "mirror")];
  expect(restoresOf(files)).toEqual([
    { store: "cloud", to: "data", path: "", chosen_b64: ["w6Q=", "Yg=="], with_deleted: true },
    { store: "disk", to: "data", path: "", chosen_b64: ["Yw==", "ZA=="], with_deleted: true },
  ]);
});
