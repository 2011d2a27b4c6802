import { expect, it } from "vitest";
import { diffLines } from "./textDiff";

const shown = (before: string, after: string): string => diffLines(before, after, 1).map(({ type, text }) => ({ added: "+", removed: "-", same: " ", gap: "…" })[type] + text).join("\n");

it("changed lines are shown with those around them", () => {
  expect(shown("a\nb\nc\nd\ne\nf\ng\nh", "a\nb\nC\nd\ne\nf\nnew\ng\nh")).toBe(" b\n-c\n+C\n d\n…\n f\n+new\n g");
});

it("lines that stay between changes are not shown as changed", () => {
  expect(shown("1\n2\n3", "2\n3\n4")).toBe("-1\n 2\n 3\n+4");
});

it("the same text has no lines", () => {
  expect(diffLines("a\nb", "a\nb")).toEqual([]);
});

it("of a line that replaces another the different part is marked", () => {
  expect(diffLines('  a: { cron: "0 2", x: 1 }', '  a: { cron: "0 14", x: 1 }').map(({ text, part = [0, 0] }) => text.slice(...part))).toEqual(["2", "14"]);
  expect(diffLines("a\nb", "c\nd").every(({ part }) => part === undefined)).toBe(true);
});

it("long texts with changes at both ends are compared line by line", () => {
  const middle = Array.from({ length: 100_000 }, (_, at) => String(at)).join("\n");
  expect(shown(`a\n${middle}\nb`, `A\n${middle}\nB`)).toBe("-a\n+A\n 0\n…\n 99999\n-b\n+B");
});

it("the lines of any comparison give both texts", () => {
  const texts = Array.from({ length: 60 }, (_, at) => Array.from((at * 7919).toString(3).slice(at % 9)).join("\n"));
  const without = (lines: ReturnType<typeof diffLines>, left: string): string => lines.flatMap(({ type, text }) => (type === left ? [] : [text])).join("\n");
  for (const before of texts)
    for (const after of texts.filter((text) => text !== before)) {
      const lines = diffLines(before, after, 100);
      expect([without(lines, "added"), without(lines, "removed")]).toEqual([before, after]);
    }
}, 30_000);
