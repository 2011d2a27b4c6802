import { expect, it } from "vitest";
import { findIncident } from "./snapshots";

const on = (day: number, isMass = false) => ({
  time: new Date(Date.UTC(2026, 0, day)).toISOString(),
  ...(isMass && { mass_change: "deletion" }),
});

it("an incident begins with the attack, and not with the restore after it", () => {
  expect(findIncident([on(22), on(21, true), on(20), on(19, true), on(18), on(3, true), on(2)])).toBe(3);
});

it("old mass changes and the first snapshot are no incident", () => {
  expect(findIncident([on(60), on(20, true), on(19)])).toBe(-1);
  expect(findIncident([on(2), on(1, true)])).toBe(-1);
});
