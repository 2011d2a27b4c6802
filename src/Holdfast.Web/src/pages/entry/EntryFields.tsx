import { NativeSelect, TextInput } from "@mantine/core";
import type { ReactNode } from "react";
import { DirectoryField } from "../../components/DirectoryField";
import { FieldInput } from "../../configuration/FieldInput";
import { fieldsOf, kindsOf, textOf, type Field } from "../../configuration/schema";
import { choicesOf, sections } from "../../configuration/sections";
import { without, type Value } from "../../configuration/values";
import { isWritten } from "../../configuration/yamlText";
import { CreateKey } from "./CreateKey";
import { entryOf } from "./entryText";
import { JobSchedule } from "./JobSchedule";
import { scheduleFields } from "./jobTimes";
import type { EntryDraft } from "./useEntryDraft";
import css from "./EntryForm.module.css";

/** The fields of an entry: its name and kind, those most entries need, and all others folded away. */
export function EntryFields({ draft }: { readonly draft: EntryDraft }): ReactNode {
  const { section, name, entry, entrySchema, errorOf } = draft;
  const { common } = sections[section];
  const fields = fieldsOf(entrySchema, entry.kind).filter(({ key }) => key !== "kind" && !(section === "jobs" && scheduleFields.includes(key)));
  const isCommon = ({ key, isRequired }: Field): boolean => isRequired || common.includes(key);
  const place = ({ key }: Field): number => (common.includes(key) ? common.indexOf(key) : common.length);
  const rare = fields.filter((field) => !isCommon(field));
  const set = rare.filter(({ key }) => entry[key] !== undefined).length;
  const first = fields.filter(isCommon).toSorted((left, right) => place(left) - place(right));
  const show = (field: Field): ReactNode => <EntryField key={`${field.key} ${textOf(entry.kind)}`} draft={draft} field={field} />;
  return (
    <div className={css.fields}>
      {name === undefined && <NameField draft={draft} />}
      {entrySchema.properties?.kind !== undefined && <KindField draft={draft} />}
      {first.filter(({ input }) => input.type !== "group").map(show)}
      {section === "jobs" && <JobSchedule key={textOf(entry.kind)} draft={draft} />}
      {first.filter(({ input }) => input.type === "group").map(show)}
      {rare.length > 0 && (
        <details className={css.more} open={rare.some(({ key }) => errorOf(key) !== undefined) || undefined}>
          <summary>More settings{set > 0 && ` (${set} set)`}</summary>
          <div className={css.rare}>{rare.map(show)}</div>
        </details>
      )}
    </div>
  );
}

function NameField({ draft: { newName, changeName, nameError } }: { readonly draft: EntryDraft }): ReactNode {
  return <TextInput label="Name" description="It cannot be changed later." value={newName} error={nameError} autoComplete="off" spellCheck={false} onChange={(event) => changeName(event.currentTarget.value.trim())} />;
}

function KindField({ draft: { entrySchema, name, entry, changeKind } }: { readonly draft: EntryDraft }): ReactNode {
  const kinds = kindsOf(entrySchema);
  const kind = textOf(entry.kind);
  const label = (value: string): string => (kinds[value] === undefined ? value : `${value}: ${kinds[value]}`);
  if (name !== undefined) return <TextInput label="Kind" readOnly variant="filled" value={label(kind)} />;
  return <NativeSelect label="Kind" value={kind} onChange={(event) => changeKind(event.currentTarget.value)} data={Object.keys(kinds).map((value) => ({ value, label: label(value) }))} />;
}

function EntryField({ draft, field }: { readonly draft: EntryDraft; readonly field: Field }): ReactNode {
  const { section, path, text, values, before, entry, change, errorOf } = draft;
  const names = choicesOf(values, sections[section].path, field.key, textOf(entry.kind));
  const set = (value: Value | undefined): void => change((current) => (value === undefined ? without(current, field.key) : { ...current, [field.key]: value }));
  // Relative paths are possible, and cannot be browsed.
  if (section === "stores" && field.key === "path" && entry.kind === "local")
    return <DirectoryField label="Path" description={`${field.description.replace(/;.*/, "")}.`} placeholder="/srv/data" value={textOf(entry.path)} error={errorOf("path")} onChange={(path) => set(path === "" ? undefined : path)} />;
  const isShared = before[field.key] !== undefined && !isWritten(text, [...path, field.key]);
  const input = (
    <FieldInput
      field={field}
      value={entry[field.key]}
      onChange={set}
      errorOf={errorOf}
      names={names?.filter((name) => field.key !== "to" || name !== entry.from)}
      {...(isShared && { locked: "It is shared through a YAML anchor: change it in the file." })}
    />
  );
  if (field.key !== "encrypt") return input;
  // A store that had a key needs that one for its copies.
  const lacksKey = [before, entry].every(({ encrypt }) => entryOf(encrypt).key === undefined);
  return (
    <>
      {lacksKey && <CreateKey draft={draft} />}
      {input}
    </>
  );
}
