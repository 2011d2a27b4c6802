import { FileInput, PasswordInput, SegmentedControl, TextInput } from "@mantine/core";
import type { ReactNode } from "react";
import { DirectoryField } from "../../components/DirectoryField";
import { SelectField } from "../../components/SelectField";
import type { Errors } from "./answers";
import { placeKinds, placeOfKind, shownFields, type Place, type PlaceField, type PlaceKind } from "./places";
import css from "./StartPage.module.css";

interface Props {
  readonly legend: string;
  /** The name of the place in errors. */
  readonly name: "from" | "to";
  readonly place: Place;
  readonly kinds?: typeof placeKinds;
  readonly errors: Errors;
  readonly directory: { readonly label: string; readonly description: string; readonly placeholder: string };
  readonly onChange: (place: Place) => void;
  readonly children?: ReactNode;
}

/** Asks for a place: a directory of the machine, a bucket, a server or a cloud drive. */
export function PlaceFields({ legend, name, place, kinds = placeKinds, errors, directory, onChange, children }: Props): ReactNode {
  const set = (key: string, value: string): void => onChange({ ...place, fields: { ...place.fields, [key]: value } });
  return (
    <fieldset className={css.place}>
      <legend>{legend}</legend>
      <SegmentedControl aria-label={`${legend}: kind of place`} fullWidth withItemsBorders={false} className={css.kinds} data={[...kinds]} value={place.kind} onChange={(kind: PlaceKind) => onChange(placeOfKind(kind))} />
      {place.kind === "local" && <DirectoryField {...directory} value={place.fields.path ?? ""} error={errors[`${name}.path`]} onChange={(path) => set("path", path)} />}
      {place.kind !== "local" && (
        <div className={css.pair}>
          {shownFields(place).map((field) => (
            <Field key={field.key} field={field} value={place.fields[field.key] ?? ""} error={errors[`${name}.${field.key}`]} onChange={(value) => set(field.key, value)} />
          ))}
        </div>
      )}
      {children}
    </fieldset>
  );
}

interface FieldProps {
  readonly field: PlaceField;
  readonly value: string;
  readonly error: string | undefined;
  readonly onChange: (value: string) => void;
}

function Field({ field: { label, placeholder, description, isOptional, input, choices }, value, error, onChange }: FieldProps): ReactNode {
  const common = { label: isOptional === true ? `${label} (optional)` : label, error, description, ...(placeholder !== undefined && { placeholder }) };
  if (choices !== undefined) return <SelectField label={label} value={value} onChange={onChange} options={choices} />;
  if (input === "file") return <FileInput {...common} placeholder={value === "" ? "Choose a file" : "Chosen"} clearable={false} onChange={(file) => void file?.text().then(onChange)} />;
  if (input === "secret")
    return <PasswordInput {...common} value={value} autoComplete="new-password" onChange={(event) => onChange(event.currentTarget.value.trim())} visibilityToggleButtonProps={{ "aria-label": `Show or hide: ${label}` }} />;
  return <TextInput {...common} value={value} autoComplete="off" spellCheck={false} onChange={(event) => onChange(event.currentTarget.value)} />;
}
