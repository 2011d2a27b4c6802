import { fieldsOf, type Field, type Schema } from "./schema";
import { isRecord, type Value } from "./values";

type Entry = Readonly<Record<string, Value>>;

/** Whether a value is a secret itself, and not a reference to one. */
export function isTypedSecret(value: Value | undefined): value is string {
  return typeof value === "string" && value !== "" && !/^(file|env|command):/.test(value);
}

/** An entry whose typed secrets are replaced. Fields in groups are named as in "encrypt.key". */
export function withSecrets(entry: Entry, schema: Schema, replace: (field: string, secret: string) => string): Entry {
  const replaced = (values: Entry, fields: readonly Field[], above: string): Entry =>
    Object.fromEntries(
      Object.entries(values).map(([key, value]) => {
        const input = fields.find((field) => field.key === key)?.input;
        if (input?.type === "group" && isRecord(value)) return [key, replaced(value, input.fields, `${above}${key}.`)];
        return [key, input?.type === "secret" && isTypedSecret(value) ? replace(above + key, value) : value];
      }),
    );
  return replaced(entry, fieldsOf(schema, entry.kind), "");
}

/** The same, where a secret has to be saved first. */
export async function saveSecrets(entry: Entry, schema: Schema, save: (field: string, secret: string) => Promise<string>): Promise<Entry> {
  const values = new Map<string, string>();
  withSecrets(entry, schema, (field, secret) => {
    values.set(field, secret);
    return secret;
  });
  for (const [field, secret] of values) values.set(field, await save(field, secret));
  return withSecrets(entry, schema, (field) => values.get(field) ?? "");
}
