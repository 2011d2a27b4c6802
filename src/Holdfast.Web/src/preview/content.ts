import { readNotebook, sourceOf, type Cell } from "./notebook";

/** What can be shown of a file. Nothing of it is ever taken as HTML. */
export type Content =
  | { readonly type: "text"; readonly text: string; readonly isCut: boolean }
  | { readonly type: "picture"; readonly address: string }
  | { readonly type: "notebook"; readonly cells: readonly Cell[] }
  | { readonly type: "none"; readonly reason: string };

const mostText = 1_000_000;
const mostWhole = 20_000_000;

// Browsers run no scripts in an SVG that is the source of an <img>.
const pictures: ReadonlyMap<string, string> = new Map([
  ["avif", "image/avif"],
  ["bmp", "image/bmp"],
  ["gif", "image/gif"],
  ["jpeg", "image/jpeg"],
  ["jpg", "image/jpeg"],
  ["png", "image/png"],
  ["svg", "image/svg+xml"],
  ["webp", "image/webp"],
]);

const extensionOf = (name: string): string => /\.([^./]+)$/.exec(name)?.[1]?.toLowerCase() ?? "";

export const isPicture = (name: string): boolean => pictures.has(extensionOf(name));

/** Reads as much of a file as its preview needs. */
export async function readContent(name: string, stream: ReadableStream<Uint8Array>): Promise<Content> {
  const isNotebook = extensionOf(name) === "ipynb";
  const picture = pictures.get(extensionOf(name));
  const { data, isCut } = await readStart(stream, isNotebook || picture !== undefined ? mostWhole : mostText);
  if (data.length === 0) return { type: "text", text: "", isCut };
  if (isCut && (isNotebook || picture !== undefined)) return { type: "none", reason: "It is too large for a preview." };
  if (picture !== undefined) return { type: "picture", address: `data:${picture};base64,${base64(data)}` };
  const text = decode(data, isCut);
  if (text === undefined) return { type: "none", reason: "It is neither text, a picture nor a notebook." };
  const cells = isNotebook ? readNotebook(text) : undefined;
  if (cells !== undefined) return { type: "notebook", cells };
  return { type: "text", text: text.slice(0, mostText), isCut: isCut || text.length > mostText };
}

/** The lines that are compared with those of another version; undefined if there are none. */
export function comparable(content: Content): string | undefined {
  if (content.type === "notebook") return sourceOf(content.cells);
  return content.type === "text" ? content.text : undefined;
}

async function readStart(stream: ReadableStream<Uint8Array>, most: number) {
  const reader = stream.getReader();
  const pieces: Uint8Array<ArrayBuffer>[] = [];
  let size = 0;
  while (size <= most) {
    const { done, value } = await reader.read();
    if (done) break;
    pieces.push(value.slice());
    size += value.length;
  }
  await reader.cancel();
  return { data: new Uint8Array(await new Blob(pieces).slice(0, most).arrayBuffer()), isCut: size > most };
}

function base64(data: Uint8Array): string {
  const step = 8192;
  let text = "";
  for (let at = 0; at < data.length; at += step) text += String.fromCharCode(...data.subarray(at, at + step));
  return btoa(text);
}

// Older texts are often in a Western code page, and those of Windows in UTF-16.
function decode(data: Uint8Array, isCut: boolean): string | undefined {
  const marked = { "255,254": "utf-16le", "254,255": "utf-16be" }[data.subarray(0, 2).join()];
  const read = (encoding: string): string => new TextDecoder(encoding).decode(data, { stream: isCut });
  const unicode = read(marked ?? "utf-8");
  const text = marked === undefined && unicode.includes("\uFFFD") ? read("windows-1252") : unicode;
  // eslint-disable-next-line no-control-regex -- These characters tell other data from text.
  return /[\x00-\x06\x0e-\x19]/.test(text) ? undefined : text;
}
