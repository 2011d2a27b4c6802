import { Button, Checkbox, Fieldset, NativeSelect, PasswordInput, Textarea, TextInput } from "@mantine/core";
import { useState, type ReactNode } from "react";
import layout from "../components/layout.module.css";
import { isTypedSecret } from "./secrets";
import { isOn, textOf, valueOf, type Field, type Input } from "./schema";
import { isList, isRecord, without, type Value } from "./values";
import css from "./FieldInput.module.css";

interface Props {
  readonly field: Field;
  readonly value: Value | undefined;
  readonly onChange: (value: Value | undefined) => void;
  /** The error of this field, or of one in it. */
  readonly errorOf: (path: string) => string | undefined;
  /** Names of the entries that the field refers to. */
  readonly names?: readonly string[] | undefined;
  /** Why the value cannot be changed here. */
  readonly locked?: string | undefined;
}

const programs = "It can run programs, and is therefore changed only in the file on the machine.";

// From this number of choices on they are easier to read in columns.
const many = 8;

/** The input for one field, as its schema describes it. */
export function FieldInput({ field, value, onChange, errorOf, names, locked = field.isLocked || isProgram(value) ? programs : undefined }: Props): ReactNode {
  const { key, description, fallback, isRequired, input } = field;
  const label = labelOf(key);
  const error = errorOf(key);
  const common = { label, description: locked === undefined ? description : `${description} ${locked}`, error, disabled: locked !== undefined };
  const choices = names ?? (input.type === "choice" || input.type === "list" ? input.choices : undefined);
  if (input.type === "group") return <GroupInput field={field} fields={input.fields} value={value} onChange={onChange} errorOf={errorOf} />;
  if (input.type === "groups") return <GroupsInput field={field} fields={input.fields} value={value} onChange={onChange} errorOf={errorOf} />;
  if (input.type === "switch" && input.initial !== undefined)
    return (
      <Checkbox
        {...common}
        checked={isOn(value) ?? input.initial}
        onChange={(event) => onChange(event.currentTarget.checked === input.initial ? undefined : event.currentTarget.checked)}
      />
    );
  if (input.type === "list") {
    const words = fallback === undefined ? common.description : `${common.description} Default: ${fallback}.`;
    return choices === undefined ? <LinesInput {...common} description={words} input={input} value={value} onChange={onChange} /> : <NamesInput {...common} description={words} choices={choices} value={value} onChange={onChange} />;
  }
  if (input.type === "switch" || choices !== undefined) {
    const options = input.type === "switch" ? ["on", "off"] : (choices ?? []);
    const text = input.type === "switch" ? switchText(isOn(value)) : textOf(value);
    return (
      <NativeSelect
        {...common}
        value={text}
        onChange={(event) => onChange(input.type === "switch" ? isOn(event.currentTarget.value) : valueOf(input, event.currentTarget.value))}
        data={[{ value: "", label: isRequired ? "Choose…" : fallback === undefined ? "not set" : `default: ${fallback}` }, ...withCurrent(options, text)]}
      />
    );
  }
  if (input.type === "secret" && locked === undefined && (value === undefined || isTypedSecret(value)))
    return (
      <PasswordInput
        {...common}
        description={`${description.replace(/:.*/, "")}. It is stored in a file that only Holdfast can read.`}
        value={textOf(value)}
        placeholder={fallback === undefined ? undefined : `default: ${fallback}`}
        autoComplete="new-password"
        visibilityToggleButtonProps={{ "aria-label": `Show or hide: ${label}` }}
        onChange={(event) => onChange(valueOf(input, event.currentTarget.value))}
      />
    );
  if (input.type === "secret" && locked === undefined)
    return (
      <TextInput
        {...common}
        readOnly
        variant="filled"
        value={textOf(value)}
        rightSectionWidth="5.5rem"
        rightSection={
          <Button variant="subtle" size="compact-sm" aria-label={`Replace: ${label}`} onClick={() => onChange(undefined)}>
            Replace
          </Button>
        }
      />
    );
  return (
    <TextInput
      {...common}
      disabled={false}
      readOnly={locked !== undefined}
      variant={locked === undefined ? "default" : "filled"}
      value={textOf(value)}
      placeholder={fallback === undefined ? undefined : `default: ${fallback}`}
      inputMode={input.type === "number" ? "numeric" : "text"}
      autoComplete="off"
      spellCheck={false}
      onChange={(event) => onChange(valueOf(input, event.currentTarget.value))}
    />
  );
}

interface CommonProps {
  readonly label: string;
  readonly description: string;
  readonly error: string | undefined;
  readonly disabled: boolean;
  readonly value: Value | undefined;
  readonly onChange: (value: Value | undefined) => void;
}

function NamesInput({ choices, value, onChange, disabled, ...common }: CommonProps & { readonly choices: readonly string[] }): ReactNode {
  const chosen = textOf(value).split("\n").filter((name) => name !== "");
  return (
    // Entries keep the order in which they are in the file.
    <Checkbox.Group {...common} value={chosen} onChange={(names) => onChange(names.length > 0 ? names : undefined)}>
      <div className={choices.length > many ? css.table : css.choices}>
        {withCurrent(choices, ...chosen).map((name) => (
          <Checkbox key={name} value={name} label={name} disabled={disabled} />
        ))}
        {choices.length === 0 && <span className={layout.faint}>none yet</span>}
      </div>
    </Checkbox.Group>
  );
}

function LinesInput({ input, value, onChange, description, ...common }: CommonProps & { readonly input: Input }): ReactNode {
  // The text as it is typed: the value has no empty lines.
  const [text, setText] = useState(textOf(value));
  return (
    <Textarea
      {...common}
      description={`${description} One per line${input.type === "list" && input.isOfSecrets ? ", as file:PATH or env:NAME; never the secret itself" : ""}.`}
      rows={Math.min(8, Math.max(2, text.split("\n").length))}
      value={text}
      spellCheck={false}
      onChange={(event) => {
        setText(event.currentTarget.value);
        onChange(valueOf(input, event.currentTarget.value));
      }}
    />
  );
}

interface GroupProps extends Pick<Props, "field" | "value" | "onChange" | "errorOf"> {
  readonly fields: readonly Field[];
}

function GroupInput({ field: { key, description }, fields, value, onChange, errorOf }: GroupProps): ReactNode {
  const values = isRecord(value) ? value : {};
  return (
    <Fieldset legend={labelOf(key)}>
      {description !== "" && <p className={css.about}>{description}</p>}
      <div className={css.group}>
        {fields.map((inner) => (
          <FieldInput
            key={inner.key}
            field={inner}
            value={values[inner.key]}
            errorOf={(path) => errorOf(`${key}.${path}`)}
            onChange={(next) => {
              const all = next === undefined ? without(values, inner.key) : { ...values, [inner.key]: next };
              onChange(Object.keys(all).length > 0 ? all : undefined);
            }}
          />
        ))}
      </div>
    </Fieldset>
  );
}

function GroupsInput({ field: { key, description, fallback }, fields, value, onChange, errorOf }: GroupProps): ReactNode {
  // A single entry can be written without a list.
  const entries = isList(value) ? value : value === undefined ? [] : [value];
  const change = (next: readonly Value[]): void => onChange(next.length > 0 ? next : undefined);
  return (
    <Fieldset legend={labelOf(key)}>
      <p className={css.about}>{entries.length > 0 || fallback === undefined ? description : `${description} Default: ${fallback}.`}</p>
      {entries.map((entry, at) => {
        const number = String(at + 1);
        return (
          // Entries have no identity but their place.
          <div key={number} className={css.entry}>
            <GroupInput
              field={{ key: number, description: "", fallback: undefined, isRequired: true, isLocked: false, input: { type: "group", fields } }}
              fields={fields}
              value={entry}
              errorOf={(path) => errorOf(`${key}.${path}`)}
              onChange={(next) => change(entries.with(at, next ?? {}))}
            />
            <Button variant="subtle" size="xs" onClick={() => change(entries.filter((_, other) => other !== at))}>
              Remove {number}
            </Button>
          </div>
        );
      })}
      <Button variant="default" size="xs" onClick={() => change([...entries, {}])}>
        Add
      </Button>
    </Fieldset>
  );
}

function switchText(state: boolean | undefined): string {
  return state === undefined ? "" : textOf(state);
}

/** Whether a value names a program to run, as secrets can. */
export function isProgram(value: Value | undefined): boolean {
  return [value].flat().some((one) => typeof one === "string" && one.startsWith("command:"));
}

// A value that is no longer a choice, such as a store that was removed, stays visible.
function withCurrent(choices: readonly string[], ...current: readonly string[]): string[] {
  return [...new Set([...choices, ...current.filter((one) => one !== "")])];
}

const acronyms: Readonly<Record<string, string>> = { acl: "ACL", url: "URL", tls: "TLS", id: "ID", ssh: "SSH", gb: "GB" };

// Beside "Encrypt", their keys would not tell them apart.
const labels: Readonly<Record<string, string>> = { encryption: "Server-side encryption", "encryption-key": "Server-side key ID" };

/** The key of a field as a label: "max-delete" is "Max delete". */
export function labelOf(key: string): string {
  const words = key.split("-").map((word) => acronyms[word] ?? word);
  const text = labels[key] ?? words.join(" ");
  return text.charAt(0).toUpperCase() + text.slice(1);
}
