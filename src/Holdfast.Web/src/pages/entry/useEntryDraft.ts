import { useState } from "react";
import { holdfast } from "../../api/holdfast";
import type { SettingsProblem } from "../../api/model";
import { freeName, nameProblem } from "../../configuration/names";
import { kindsOf, schemaAt, textOf, type Schema } from "../../configuration/schema";
import { saveSecrets, withSecrets } from "../../configuration/secrets";
import { namesIn, sections, type SectionName } from "../../configuration/sections";
import { useVerdict } from "../../configuration/useConfiguration";
import { valueAt, type Path, type Value } from "../../configuration/values";
import { addEntry, changeEntry, convertEntry, entryOf, withoutPrograms, type Entry } from "./entryText";
import { errorAt } from "./fieldErrors";
import { useSettled } from "./useSettled";

/** What a form edits. */
export interface Subject {
  readonly section: SectionName;
  /** The entry to edit; undefined to add one. */
  readonly name: string | undefined;
  /** The entry that a new one starts from; empty for none. */
  readonly copy: string;
  readonly schema: Schema;
  /** The configuration, as text and as values. */
  readonly text: string;
  readonly values: Readonly<Record<string, Value>>;
}

/** The state of a form: the entry, the text of the configuration with it, and what is wrong with that. */
export interface EntryDraft extends Subject {
  readonly path: Path;
  readonly entrySchema: Schema;
  readonly before: Entry;
  readonly entry: Entry;
  readonly change: (how: (entry: Entry) => Entry) => void;
  readonly changeKind: (kind: string) => void;
  readonly newName: string;
  readonly changeName: (name: string) => void;
  readonly nameError: string | undefined;
  /** The text of the configuration with the entry. */
  readonly edited: string;
  /** The text before, without the secrets that the entry has in it. */
  readonly masked: string;
  readonly errorOf: (field: string) => string | undefined;
  /** Warnings, and errors that belong to none of the fields. */
  readonly otherProblems: readonly SettingsProblem[];
  /** Saves typed secrets in files of their own. Returns the text of the configuration with references to them. */
  readonly secure: () => Promise<string>;
  /** Shows all errors, also those of fields that are still empty. */
  readonly submit: () => void;
  /** How often the form was submitted. */
  readonly submissions: number;
  /** Whether the errors are those of the current text, and not of an earlier one. */
  readonly isChecked: boolean;
}

export function useEntryDraft(subject: Subject): EntryDraft {
  const { section, name, copy, schema, text, values } = subject;
  const { path, noun, initialKind } = sections[section];
  const entrySchema = schemaAt(schema, [...path, name ?? ""]) ?? {};
  const taken = namesIn(values, section);
  // What the entry was when the form was opened: only fields that differ from it are written.
  const [before] = useState(() => (name === undefined ? {} : entryOf(valueAt(values, [...path, name]))));
  const [entry, setEntry] = useState(() => (name !== undefined ? before : copy !== "" ? withoutPrograms(entryOf(valueAt(values, [...path, copy])), entrySchema) : initial(section, initialKind ?? Object.keys(kindsOf(entrySchema))[0])));
  const [typedName, setTypedName] = useState<string>();
  const [submissions, setSubmissions] = useState(0);
  const newName = typedName ?? freeName(copy !== "" ? copy : textOf(entry.kind) || noun, taken);
  const nameError = name === undefined ? nameProblem(newName, taken) : undefined;
  const target = [...path, name ?? newName];
  const textWith = (changed: Entry): string => (nameError !== undefined ? text : name === undefined ? addEntry(text, target, changed, entrySchema) : changeEntry(text, target, before, changed));
  const edited = textWith(withSecrets(entry, entrySchema, () => "file:/saved-on-save"));
  const [settled, settle] = useSettled(edited);
  const verdict = useVerdict(settled);
  const problems = settled === edited ? (verdict.data?.problems ?? []) : [];
  const address = target.join(".");
  const errorOf = (field: string): string | undefined => {
    const error = errorAt(problems, `${address}.${field}`);
    if (error === undefined || valueAt(entry, field.split(".")) !== undefined) return error;
    // An empty field of a new entry is no error before the form is submitted.
    return submissions > 0 || name !== undefined ? "This field is required" : undefined;
  };
  return {
    ...subject,
    path: target,
    entrySchema,
    before,
    entry,
    change: setEntry,
    changeKind: (kind) => setEntry((current) => convertEntry({ ...(section === "jobs" && { watch: false }), ...current }, kind, entrySchema)),
    newName,
    changeName: setTypedName,
    nameError,
    edited,
    masked: name === undefined ? text : textWith(withSecrets(before, entrySchema, () => "(secret)")),
    errorOf,
    submissions,
    isChecked: settled === edited && verdict.data !== undefined && !verdict.isPlaceholderData,
    otherProblems: problems.filter(({ field, is_warning: isWarning }) => isWarning || !Object.keys(entrySchema.properties ?? {}).some((key) => `${field}.`.startsWith(`${address}.${key}.`) || field.startsWith(`${address}.${key}[`))),
    secure: async () => textWith(await saveSecrets(entry, entrySchema, (field, secret) => saveSecret(name ?? newName, field, secret))),
    submit: () => {
      setSubmissions((count) => count + 1);
      settle();
    },
  };
}

// Keys are checked, and never replace another file.
async function saveSecret(entry: string, field: string, text: string): Promise<string> {
  if (field === "encrypt.key") return (await holdfast.settings.saveKey({ text })).reference;
  return holdfast.settings.saveSecret(`${entry}-${field}`.replaceAll(/[_.]/g, "-"), text);
}

function initial(section: SectionName, kind: string | undefined): Entry {
  return { ...(kind !== undefined && { kind }), ...(section === "jobs" && { cron: "0 2 * * *", watch: false }) };
}
