import { expect, it } from "vitest";
import type { Job } from "../api/model";
import { choicesOf, copiesOf } from "./copies";

const job = (name: string, source: string | undefined, copies: readonly { store: string; up_to_date?: string }[]): Job =>
  ({ name, source, moves_data: true, status: { copies: copies.map((copy) => ({ ...copy, entries: 3, state: "present" })) } }) as unknown as Job;

it("lists the newest complete copy of each source first", () => {
  const copies = copiesOf([
    job("save", "photos", [{ store: "never" }, { store: "disk", up_to_date: "2026-01-01T00:00:00Z" }]),
    job("rights", undefined, [{ store: "photos" }]),
    job("cloud", "photos", [{ store: "bucket", up_to_date: "2026-01-02T00:00:00Z" }]),
    job("letters", "letters", [{ store: "disk" }]),
  ]);
  expect(copies.map(({ source, store }) => `${source} ${store}`)).toEqual(["letters disk", "photos bucket", "photos disk", "photos never"]);
});

it("proposes the newest copy of a source that has several, unless one of them is shown", () => {
  const copies = copiesOf([job("save", "photos", [{ store: "disk" }, { store: "bucket" }]), job("letters", "letters", [{ store: "usb" }])]);
  const stores = (shown: string): string[] => choicesOf(copies, shown).map(({ store }) => store);
  expect(stores("photos")).toEqual(["photos", "disk", "bucket", "usb"]);
  expect(stores("bucket")).toEqual(["bucket", "usb", "photos", "disk"]);
});
