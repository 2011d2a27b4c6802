import { Radio, Stack, Text, TextInput, type ButtonProps } from "@mantine/core";
import { useDisclosure } from "@mantine/hooks";
import { IconArrowBackUp } from "@tabler/icons-react";
import { useState, type ReactNode } from "react";
import { holdfast } from "../api/holdfast";
import { fieldValue, momentOf, versionAt } from "../formatting/places";
import { ActionButton } from "./ActionButton";
import type { RestoreChoice } from "./copies";
import { RestoreDialog } from "./RestoreDialog";
import { SelectField } from "./SelectField";

interface Props extends ButtonProps {
  /** The copies to choose from; the first is proposed. */
  readonly copies: readonly RestoreChoice[];
}

/** Puts back everything that a source lacks and a copy of it has. */
export function RestoreEverything({ copies, ...button }: Props): ReactNode {
  const [isOpen, window] = useDisclosure(false);
  return (
    <>
      <ActionButton needs="operator" leftSection={<IconArrowBackUp size={17} />} {...button} onClick={window.open}>
        Restore everything
      </ActionButton>
      {isOpen && <Dialog copies={copies} close={window.close} />}
    </>
  );
}

const labelOf = ({ source, store }: RestoreChoice): string => `${source}, from ${store === source ? "its newest copy" : store}`;

function Dialog({ copies, close }: Pick<Props, "copies"> & { readonly close: () => void }): ReactNode {
  const [chosen, choose] = useState(0);
  const [isAtTime, setAtTime] = useState(false);
  const [moment, setMoment] = useState(() => fieldValue(new Date().toISOString()));
  const copy = copies[chosen];
  const at = isAtTime ? momentOf(moment) : undefined;
  if (copy === undefined) return null;
  const request = { store: copy.store, to: copy.source, path: "", force: false, ...versionAt(at) };
  return (
    <RestoreDialog
      title={`Restore everything to ${copy.source}?`}
      id={JSON.stringify(request)}
      close={close}
      isBlocked={isAtTime && at === undefined}
      nothing={`Nothing to restore: ${copy.source} has all files ${isAtTime ? "of that time" : "of this copy"}.`}
      restore={(isDry) => holdfast.files.restore({ ...request, dry_run: isDry })}
    >
      <Stack gap="sm" mb="md">
        <Text>
          Puts back what is missing in {copy.source}, from {copy.store === copy.source ? "its newest copy" : `the copy in ${copy.store}`}, and what only other {isAtTime ? "backups" : "copies"} have. Files that are there stay as they are.
        </Text>
        {copies.length > 1 && <SelectField label="What to restore" value={String(chosen)} onChange={(value) => choose(Number(value))} options={copies.map((each, at) => [String(at), labelOf(each)] as const)} />}
        <Radio.Group label="Which files" value={isAtTime ? "time" : "all"} onChange={(value) => setAtTime(value === "time")}>
          <Stack gap={6} mt={6}>
            <Radio value="all" label="all that the copy keeps, also those deleted before the last run" />
            <Radio value="time" label="only those that were there at a certain time" />
          </Stack>
        </Radio.Group>
        {isAtTime && <TextInput type="datetime-local" step={1} label="As it was at" value={moment} onChange={(event) => setMoment(event.currentTarget.value)} />}
      </Stack>
    </RestoreDialog>
  );
}
