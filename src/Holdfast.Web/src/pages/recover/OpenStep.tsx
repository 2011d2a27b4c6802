import { FileInput, PasswordInput } from "@mantine/core";
import { IconFileUpload } from "@tabler/icons-react";
import { useMutation } from "@tanstack/react-query";
import { useState, type ReactNode } from "react";
import { holdfast } from "../../api/holdfast";
import { sentence } from "../../api/problem";
import { useToast } from "../../components/toast";
import { fieldsOnSheet, needsPassphrase } from "../../configuration/sheets";
import { latestText, useSaveConfiguration } from "../../configuration/useConfiguration";
import { errorsOf, type Errors } from "../start/answers";
import { PlaceFields } from "../start/PlaceFields";
import { backupKinds, emptyPlace, holdsRepository, placeOfFields, storeOf } from "../start/places";
import css from "../start/StartPage.module.css";
import { StepForm } from "../start/StepForm";
import { ConnectDialog } from "../stores/ConnectDialog";
import type { Opened } from "./opened";

const largestKeyFile = 65_536;

class NoBackup extends Error {
  constructor() {
    super("There is no backup in this place. Its folder has .holdfast in it, or config and snapshots.");
  }
}

/** Asks for the place and the keys of a backup, and reads its catalog. */
export function OpenStep({ next }: { readonly next: (opened: Opened) => void }): ReactNode {
  const [place, setPlace] = useState(emptyPlace);
  const [files, setFiles] = useState<readonly string[]>([]);
  const [lines, setLines] = useState("");
  const [passphrase, setPassphrase] = useState("");
  const [password, setPassword] = useState("");
  const [errors, setErrors] = useState<Errors>({});
  const [connecting, connect] = useState<string>();
  const toast = useToast();
  const save = useSaveConfiguration({ saved: () => undefined });
  const fill = (sheet = ""): void => setPlace((before) => placeOfFields(fieldsOnSheet(sheet)) ?? before);
  const read = async (chosen: readonly File[]): Promise<void> => {
    // After a change of the key there are several, and the newest comes first.
    const sorted = chosen.toSorted((left, right) => right.lastModified - left.lastModified);
    const texts = await Promise.all(sorted.map((file) => file.slice(0, largestKeyFile).text()));
    setFiles(texts);
    texts.toReversed().forEach((text) => fill(text));
  };
  const inspect = async (request: Opened["place"]): Promise<void> => {
    const file = await holdfast.settings.text(new AbortController().signal);
    const draft = await holdfast.settings.recovery({ ...request, text: latestText(file) });
    // Only a configured store can be signed in to.
    if (place.kind === "google-drive" && draft.text !== file.text) {
      if ((await save.mutateAsync({ text: draft.text, digest: file.digest })).applied === "now") connect(draft.store);
      return;
    }
    const backup = await holdfast.settings.inspect(draft);
    const [problem] = backup.problems;
    if (backup.jobs.length === 0) throw problem === undefined ? new NoBackup() : new Error(problem);
    next({ place: { ...request, plain_names: backup.plain_names }, backup });
  };
  const open = useMutation({
    mutationFn: async (): Promise<void> => {
      const texts = [...files, lines].filter((text) => text.trim() !== "");
      const keys = await Promise.all(
        texts.map(async (text) => (await holdfast.settings.saveKey({ text, passphrase })).reference),
      );
      const { kind, fields } = await storeOf(place, holdfast.settings.saveSecret);
      const asRepository = (secret: string): Opened["place"] => ({
        store: { kind, fields: { ...fields, format: "restic", password: secret } },
      });
      if (password !== "")
        return inspect(asRepository(await holdfast.settings.saveSecret("restic-password", password)));
      const [key] = keys;
      if (key !== undefined && (kind === "rest" || texts.some((text) => fieldsOnSheet(text).format === "restic")))
        return inspect(asRepository(key));
      if (kind === "rest") throw new Error("Enter the password of the repository.");
      try {
        await inspect({ store: { kind, fields }, keys: [...new Set(keys)] });
      } catch (error) {
        // Typed lines do not tell the format. If the other one fails too, the error of the one that was found counts.
        if (key === undefined || !holdsRepository(place)) throw error;
        await inspect(asRepository(key)).catch((second: unknown) =>
          Promise.reject((error instanceof NoBackup ? second : error) as Error),
        );
      }
    },
  });
  return (
    <>
      <StepForm
        title="Where is your backup?"
        next="Open the backup"
        isBusy={open.isPending}
        errors={errors}
        onNext={() => {
          const found = errorsOf("to", place, "the backup");
          setErrors(found);
          if (Object.keys(found).length === 0) open.mutate();
        }}
      >
        <fieldset className={css.place}>
          <legend>Recovery sheet, if the backup is encrypted</legend>
          <div className={css.pair}>
            <FileInput
              label="Choose the sheet"
              description="It fills in the place. A key file works too."
              placeholder="holdfast-recovery-sheet.txt"
              leftSection={<IconFileUpload size={17} aria-hidden />}
              leftSectionPointerEvents="none"
              multiple
              clearable
              clearButtonProps={{ "aria-label": "Remove the sheet" }}
              onChange={(chosen) => void read(chosen).catch(toast.problem)}
            />
            <PasswordInput
              label="Or type its last four lines"
              description="One after the other, with their numbers."
              placeholder="1 xxxx xxxx xxxx xxxx 2 xxxx …"
              autoComplete="off"
              value={lines}
              visibilityToggleButtonProps={{ "aria-label": "Show or hide the lines" }}
              onPaste={(event) => fill(event.clipboardData.getData("text"))}
              onChange={(event) => setLines(event.currentTarget.value)}
            />
            {files.some(needsPassphrase) && (
              <PasswordInput
                label="Passphrase of the key"
                autoComplete="off"
                value={passphrase}
                visibilityToggleButtonProps={{ "aria-label": "Show or hide the passphrase" }}
                onChange={(event) => setPassphrase(event.currentTarget.value)}
              />
            )}
          </div>
        </fieldset>
        <PlaceFields
          legend="Place of the backup"
          name="to"
          place={place}
          kinds={backupKinds}
          errors={errors}
          directory={{
            label: "Directory of the backup",
            description: "Connect and mount its disk first.",
            placeholder: "/mnt/backup",
          }}
          onChange={setPlace}
        />
        <PasswordInput
          label="Password, if it is a restic repository"
          description="Only if it has no recovery sheet."
          autoComplete="off"
          value={password}
          visibilityToggleButtonProps={{ "aria-label": "Show or hide the password" }}
          onChange={(event) => setPassword(event.currentTarget.value)}
        />
        {open.isError && (
          <p className={css.problem} role="alert">
            {sentence(open.error).replace(/^[a-z](?=[a-z]* )/, (first) => first.toUpperCase())}
          </p>
        )}
        {open.isPending && (
          <p className={css.note}>Reading the list of files. For millions of files this takes minutes.</p>
        )}
      </StepForm>
      {connecting !== undefined && (
        <ConnectDialog
          store={connecting}
          close={() => {
            connect(undefined);
            open.mutate();
          }}
        />
      )}
    </>
  );
}
