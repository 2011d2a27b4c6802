import { expect, it } from "vitest";
import type { Tally } from "../api/model";
import { asksOnlyForRoom, changesLine, effect, effectsOf, hasLostFiles, kindsOf } from "./operations";

const nothing: Tally = { entries: 5, creates: 0, replaces: 0, removes: 0, moves: 0, links: 0, directories: 0, metadata: 0, adopts: 0, checks: 0, bytes: 0, done: 0, failed: 0, changed: 0, skipped: 0, bytes_done: 0 };

it("room is only offered when its approval deletes nothing else", () => {
  expect(asksOnlyForRoom({ reasons: ["free-space", "recent-trash"] })).toBe(true);
  expect(asksOnlyForRoom({ reasons: ["max-delete", "recent-trash"] })).toBe(false);
  expect(asksOnlyForRoom({})).toBe(false);
});

it("an empty source has lost its files", () => {
  expect(hasLostFiles({ reasons: ["empty-source"], tally: nothing })).toBe(true);
  expect(hasLostFiles({ reasons: ["max-overwrite"], tally: nothing })).toBe(false);
});

it("a tally is summed up by effect", () => {
  const tally = { ...nothing, creates: 10, directories: 2, removes: 412 };
  expect(effectsOf(tally)).toEqual([
    { effect: "added", count: 10 },
    { effect: "removed", count: 412 },
  ]);
  const line = (state: string, counts: Partial<Tally>): string => changesLine({ state, tally: { ...nothing, ...counts } });
  expect(line("succeeded", { ...tally, done: 424 })).toBe("10 added, 412 removed, 2 new folders");
  expect(line("refused", tally)).toBe("10 to add, 412 to remove, 2 new folders");
  expect(line("succeeded", { gone: 27, skipped: 27 })).toBe("27 gone from the source (copies kept)");
  expect(line("succeeded", {})).toBe("no changes");
  expect(line("succeeded", { metadata: 1, done: 1 })).toBe("1 permission or time corrected");
  expect(line("planned", { metadata: 2, removes: 2000 })).toBe("2,000 to remove, 2 permissions or times to correct");
  expect(line("failed", { creates: 2 })).toBe("nothing was changed");
  expect(line("cancelled", { creates: 2000, adopts: 3, done: 1003 })).toBe("1,003 of 2,003 changes made");
  expect(line("partial", { checks: 5, failed: 1, done: 4 })).toBe("5 checked");
});

it("the kinds of an effect have that effect", () => {
  expect(kindsOf("added").split(",")).toContain("make-directory");
  for (const kind of kindsOf("removed").split(",")) expect(effect(kind)).toBe("removed");
});

it("an unknown kind of operation claims no change", () => expect(effect("teleport")).toBe("checked"));
