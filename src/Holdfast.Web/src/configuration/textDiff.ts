/** A line of a comparison: added, removed, or the same in both; "gap" stands for lines that are left out. */
export interface DiffLine {
  readonly type: "added" | "removed" | "same" | "gap";
  readonly text: string;
  /** Start and end of the part that differs from the line that this one replaces, or is replaced by. */
  readonly part?: readonly [from: number, to: number];
}

/** The lines that differ between two texts, each with some lines around it. */
export function diffLines(before: string, after: string, around = 2): readonly DiffLine[] {
  return markParts(shorten(compare(before.split("\n"), after.split("\n")), around));
}

// One line that replaces one other differs from it in a part.
function markParts(lines: readonly DiffLine[]): readonly DiffLine[] {
  const isPair = (at: number): boolean => lines[at]?.type === "removed" && lines[at + 1]?.type === "added" && lines[at - 1]?.type !== "removed" && lines[at + 2]?.type !== "added";
  return lines.map((line, at) => {
    const other = isPair(at) ? lines[at + 1] : isPair(at - 1) ? lines[at - 1] : undefined;
    return other === undefined ? line : { ...line, part: differingPart(line.text, other.text) };
  });
}

function differingPart(text: string, other: string): readonly [number, number] {
  const most = Math.min(text.length, other.length);
  let head = 0;
  while (head < most && text[head] === other[head]) head++;
  let tail = 0;
  while (tail < most - head && text.at(-1 - tail) === other.at(-1 - tail)) tail++;
  return [head, text.length - tail];
}

function compare(before: readonly string[], after: readonly string[]): readonly DiffLine[] {
  let head = 0;
  while (head < before.length && head < after.length && before[head] === after[head]) head++;
  let tail = 0;
  while (tail < before.length - head && tail < after.length - head && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  return [
    ...before.slice(0, head).map((text): DiffLine => ({ type: "same", text })),
    ...compareMiddle(before.slice(head, before.length - tail), after.slice(head, after.length - tail)),
    ...before.slice(before.length - tail).map((text): DiffLine => ({ type: "same", text })),
  ];
}

// Time and memory grow with the square of this.
const mostChanges = 2000;

// Myers' algorithm. For each number of changes it notes how far each diagonal of the table of lines is reached.
function compareMiddle(before: readonly string[], after: readonly string[]): readonly DiffLine[] {
  const reached: Int32Array[] = [];
  const rowOf = (changes: number, diagonal: number): number => reached[changes]?.[diagonal + changes] ?? -1;
  const isAdded = (changes: number, diagonal: number): boolean => rowOf(changes - 1, diagonal - 1) < rowOf(changes - 1, diagonal + 1);
  const startOf = (changes: number, diagonal: number): number =>
    isAdded(changes, diagonal) ? rowOf(changes - 1, diagonal + 1) : rowOf(changes - 1, diagonal - 1) + 1;
  let diagonal = before.length - after.length;
  while (rowOf(reached.length - 1, diagonal) < before.length) {
    const changes = reached.length;
    if (changes > mostChanges) return [...linesOf("removed", before), ...linesOf("added", after)];
    const rows = new Int32Array(2 * changes + 1).fill(-1);
    for (let one = -changes; one <= changes; one += 2) {
      let row = startOf(changes, one);
      while (row < before.length && before[row] === after[row - one]) row++;
      rows[one + changes] = row;
    }
    reached.push(rows);
  }
  const pieces: (readonly DiffLine[])[] = [];
  for (let changes = reached.length - 1; changes >= 0; changes--) {
    const row = startOf(changes, diagonal);
    pieces.push(linesOf("same", before.slice(row, rowOf(changes, diagonal))));
    if (changes === 0) break;
    const adds = isAdded(changes, diagonal);
    pieces.push(adds ? linesOf("added", after.slice(row - diagonal - 1, row - diagonal)) : linesOf("removed", before.slice(row - 1, row)));
    diagonal += adds ? 1 : -1;
  }
  return pieces.toReversed().flat();
}

function linesOf(type: DiffLine["type"], texts: readonly string[]): readonly DiffLine[] {
  return texts.map((text) => ({ type, text }));
}

function shorten(lines: readonly DiffLine[], around: number): readonly DiffLine[] {
  const isNear = lines.map((_, at) => lines.slice(Math.max(0, at - around), at + around + 1).some(({ type }) => type !== "same"));
  return lines.flatMap((line, at): DiffLine[] => (isNear[at] === true ? [line] : isNear[at - 1] === true && isNear.includes(true, at) ? [{ type: "gap", text: "" }] : []));
}
