import { Textarea, TextInput } from "@mantine/core";
import type { ChangeEvent, ReactNode } from "react";
import type { Limits } from "./limits";

interface Props {
  readonly value: Limits;
  readonly onChange: (value: Limits) => void;
}

/** The settings of a limited account. */
export function LimitFields({ value, onChange }: Props): ReactNode {
  const field = (name: keyof Limits) => ({
    value: value[name],
    onChange: (event: ChangeEvent<HTMLInputElement | HTMLTextAreaElement>) =>
      onChange({ ...value, [name]: event.currentTarget.value }),
  });
  return (
    <>
      <Textarea
        label="Directories"
        description="One on each line, in the source of a backup."
        placeholder="/home/ada"
        rows={2}
        {...field("directories")}
      />
      <TextInput
        label="Acts as"
        description="USER or USER:GROUP of the machine. Leave empty for the owner of each directory."
        {...field("owner")}
      />
      <TextInput
        type="number"
        min={0}
        step="any"
        label="Quota in GB"
        description="Above it, the user gets a mail. Nothing is blocked."
        {...field("quota")}
      />
      <TextInput type="email" label="Mail address" {...field("email")} />
    </>
  );
}
