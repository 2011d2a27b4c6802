import { isList, isRecord, type Value } from "../configuration/values";

/** What a cell has printed or drawn. HTML and scripts among the outputs are left out. */
export type Output = { readonly text: string } | { readonly picture: string };

/** A cell of a Jupyter notebook. */
export interface Cell {
  readonly isCode: boolean;
  readonly source: string;
  readonly outputs: readonly Output[];
}

/** The cells of a notebook; undefined if the text is none. */
export function readNotebook(text: string): readonly Cell[] | undefined {
  let notebook: unknown;
  try {
    notebook = JSON.parse(text);
  } catch {
    // A damaged notebook is shown as text.
    return undefined;
  }
  if (!isRecord(notebook) || !isList(notebook.cells)) return undefined;
  return notebook.cells.filter(isRecord).map((cell) => ({
    isCode: cell.cell_type === "code",
    source: joined(cell.source),
    outputs: (isList(cell.outputs) ? cell.outputs : []).filter(isRecord).map(outputOf),
  }));
}

/** What people have written in a notebook, without the outputs, which change with each run. */
export function sourceOf(cells: readonly Cell[]): string {
  return cells.map(({ isCode, source }) => `# %%${isCode ? "" : " [markdown]"}\n${source}\n`).join("\n");
}

function outputOf(output: Readonly<Record<string, Value>>): Output {
  const data = isRecord(output.data) ? output.data : {};
  const type = ["image/png", "image/jpeg", "image/gif"].find((name) => name in data);
  if (type !== undefined) return { picture: `data:${type};base64,${joined(data[type]).replaceAll(/\s/g, "")}` };
  if ("image/svg+xml" in data)
    return { picture: `data:image/svg+xml,${encodeURIComponent(joined(data["image/svg+xml"]))}` };
  if (output.output_type === "error") return { text: `${joined(output.ename)}: ${joined(output.evalue)}` };
  const text = joined(output.text ?? data["text/plain"] ?? "(This output is not shown.)");
  // eslint-disable-next-line no-control-regex -- The colours of a terminal.
  return { text: text.replaceAll(/\x1b\[[\d;]*m/g, "") };
}

// The format has texts either whole or as lists of lines.
function joined(value: Value | undefined): string {
  if (isList(value)) return value.map(joined).join("");
  return typeof value === "string" ? value : "";
}
