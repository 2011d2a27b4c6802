import { isList, isRecord, type Path, type Value } from "./values";

/** The part of JSON Schema that the schema of the configuration uses. */
export interface Schema {
  readonly description?: string;
  readonly default?: string | number | boolean;
  readonly type?: string | readonly string[];
  readonly enum?: readonly string[];
  /** What each value of `enum` means; empty for those that forms do not offer. */
  readonly enumDescriptions?: readonly string[];
  readonly pattern?: string;
  /** Set for fields that name programs. */
  readonly readOnly?: boolean;
  /** Set for secrets. */
  readonly writeOnly?: boolean;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly oneOf?: readonly Schema[];
  readonly required?: readonly string[];
  readonly allOf?: readonly Condition[];
}

/** What entries of one kind require, and which fields they do not have. */
interface Condition {
  readonly if: { readonly properties: { readonly kind: { readonly const: string } } };
  readonly then: { readonly required: readonly string[]; readonly properties: Readonly<Record<string, false>> };
}

/** How the value of a field is entered. */
export type Input =
  | { readonly type: "text" | "number" | "secret" }
  | { readonly type: "switch"; readonly initial: boolean | undefined }
  | { readonly type: "choice"; readonly choices: readonly string[] }
  | { readonly type: "list"; readonly choices: readonly string[] | undefined; readonly isOfSecrets?: true }
  /** One group of fields, or an ordered list of groups with the same fields. */
  | { readonly type: "group" | "groups"; readonly fields: readonly Field[] };

/** A field of an entry, as the schema describes it. */
export interface Field {
  readonly key: string;
  readonly description: string;
  /** What holds without a value, in words. */
  readonly fallback: string | undefined;
  readonly isRequired: boolean;
  /** Whether it can be changed only in the file on the machine. */
  readonly isLocked: boolean;
  readonly input: Input;
}

/** The schema of the value at a path. Names that users choose, such as those of jobs, are keys like others. */
export function schemaAt(schema: Schema, path: Path): Schema | undefined {
  return path.reduce<Schema | undefined>((inner, key) => {
    const own = inner?.properties?.[key];
    if (own !== undefined) return own;
    return typeof inner?.additionalProperties === "object" ? inner.additionalProperties : undefined;
  }, schema);
}

/** The kinds that a new entry can have, with what they are for. */
export function kindsOf(entry: Schema): Readonly<Record<string, string>> {
  const { enum: kinds = [], enumDescriptions: descriptions = [] } = entry.properties?.kind ?? {};
  return Object.fromEntries(kinds.map((kind, at) => [kind, descriptions[at] ?? ""] as const).filter(([, description]) => description !== ""));
}

/** The fields that an entry of a kind has. */
export function fieldsOf(schema: Schema, kind?: Value): readonly Field[] {
  const condition = schema.allOf?.find((one) => one.if.properties.kind.const === kind)?.then;
  const required = condition?.required ?? schema.required ?? [];
  const entries = Object.entries(schema.properties ?? {});
  return entries
    .filter(([key, { description }], at) => condition?.properties[key] !== false && !isAlias(description, entries[at - 1]?.[1].description))
    .map(([key, field]) => ({ key, ...wordsOf(field), isRequired: required.includes(key), isLocked: field.readOnly === true, input: inputOf(field) }));
}

// An older name of a field follows it, with the same description.
function isAlias(description: string | undefined, before: string | undefined): boolean {
  return description !== undefined && description === before;
}

const aboutKinds = / For kinds? [^.]*\./;
const aboutDefault = / Default: (.+)\.$/;

function wordsOf({ description = "", default: initial }: Schema): { description: string; fallback: string | undefined } {
  const said = description.replace(aboutKinds, "");
  return { description: said.replace(aboutDefault, ""), fallback: initial === undefined ? aboutDefault.exec(said)?.[1] : String(initial) };
}

function inputOf(schema: Schema): Input {
  if (schema.enum !== undefined) return { type: "choice", choices: schema.enum };
  if (schema.properties !== undefined) return { type: "group", fields: fieldsOf(schema) };
  if (schema.items?.properties !== undefined) return { type: "groups", fields: fieldsOf(schema.items) };
  const items = schema.oneOf?.find((one) => one.type === "array")?.items;
  if (items !== undefined) return { type: "list", choices: items.enum, ...(items.writeOnly === true && { isOfSecrets: true }) };
  if (schema.type === "boolean") return { type: "switch", initial: typeof schema.default === "boolean" ? schema.default : undefined };
  if (schema.writeOnly === true) return { type: "secret" };
  return { type: schema.type === "integer" ? "number" : "text" };
}

/** The state of a switch, which YAML files also write as words. */
export function isOn(value: Value | undefined): boolean | undefined {
  const word = textOf(value).toLowerCase();
  if (["true", "yes", "on"].includes(word)) return true;
  return ["false", "no", "off"].includes(word) ? false : undefined;
}

/** The value of a field as it is typed. */
export function textOf(value: Value | undefined): string {
  if (value === undefined || value === null) return "";
  if (typeof value === "boolean") return value ? "on" : "off";
  if (isRecord(value)) return limitText(value);
  return isList(value) ? value.map(textOf).join("\n") : String(value);
}

// Limits can be written as { percent: 10, files: 50 }, which is 10%,50.
function limitText({ percent, files }: Readonly<Record<string, Value>>): string {
  return [percent === undefined ? "" : `${textOf(percent).replace("%", "")}%`, textOf(files)].filter((part) => part !== "").join(",");
}

/** What was typed, as the value to write; nothing is no value. */
export function valueOf(input: Input, text: string): Value | undefined {
  if (input.type === "list") {
    const lines = text.split("\n").filter((line) => line.trim() !== "");
    return lines.length > 0 ? lines : undefined;
  }
  if (text === "") return undefined;
  return input.type === "number" && /^\d+$/.test(text) ? Number(text) : text;
}
