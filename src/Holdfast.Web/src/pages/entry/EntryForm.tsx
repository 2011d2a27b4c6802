import { Button } from "@mantine/core";
import { IconCopy, IconDeviceFloppy, IconFileAlert, IconFileUnknown } from "@tabler/icons-react";
import { useEffect, useMemo, useRef, type ReactNode } from "react";
import { Link, useNavigate } from "react-router";
import type { SettingsText } from "../../api/model";
import { sentence } from "../../api/problem";
import { Card } from "../../components/Card";
import layout from "../../components/layout.module.css";
import { Notice } from "../../components/Notice";
import { useToast } from "../../components/toast";
import { textOf } from "../../configuration/schema";
import { DiffView } from "../../configuration/DiffView";
import { entryAddress, namesIn, sections } from "../../configuration/sections";
import { latestText, useConfigurationFile, useSaveConfiguration } from "../../configuration/useConfiguration";
import { readValues } from "../../configuration/yamlText";
import { problemText } from "../settings/diagnostics";
import { EntryFields } from "./EntryFields";
import { EntryTest } from "./EntryTest";
import { RemoveEntry } from "./RemoveEntry";
import { useEntryDraft, type EntryDraft, type Subject } from "./useEntryDraft";
import css from "./EntryForm.module.css";

interface Props extends Omit<Subject, "text" | "values"> {
  readonly file: SettingsText;
}

/** A form for one entry of the configuration, or why there can be none. */
export function EntryForm(props: Props): ReactNode {
  const { file, section, name } = props;
  const text = latestText(file);
  const { values, error } = useMemo(() => tryRead(text), [text]);
  if (values === undefined)
    return (
      <Notice icon={IconFileAlert} title="The configuration cannot be read" tone="bad" action={<FileLink />}>
        {error}
      </Notice>
    );
  if (name !== undefined && !namesIn(values, section).includes(name))
    return (
      <Notice icon={IconFileUnknown} title="Not found" tone="warn" action={<FileLink />}>
        The configuration has no {sections[section].noun} with the name {name}.
      </Notice>
    );
  return <Form {...props} text={text} values={values} />;
}

function Form({ file, ...subject }: Subject & Pick<Props, "file">): ReactNode {
  const { section, name, text, values } = subject;
  const draft = useEntryDraft(subject);
  const { edited, nameError, newName, otherProblems } = draft;
  const form = useFocusOnError(draft);
  const navigate = useNavigate();
  const { refetch } = useConfigurationFile();
  const toast = useToast();
  const save = useSaveConfiguration({
    saved: ({ applied }) => void navigate(section === "jobs" && applied === "now" ? `/jobs/${encodeURIComponent(name ?? newName)}` : sections[section].page),
    // The change is applied to the new text, and can be saved then.
    outdated: () => void refetch(),
  });
  return (
    <form
      ref={form}
      noValidate
      className={css.columns}
      onSubmit={(event) => {
        event.preventDefault();
        draft.submit();
        if (nameError === undefined) void draft.secure().then((secured) => save.mutate({ text: secured, digest: file.digest }), toast.problem);
      }}
    >
      <Card>
        <EntryFields draft={draft} />
      </Card>
      <div className={css.side}>
        <Card title="Changes to the configuration">
          <div className={layout.stack}>
            <DiffView before={draft.masked} after={edited} />
            {otherProblems.length > 0 && (
              <ul className={css.problems} role="alert">
                {otherProblems.map((problem, at) => (
                  <li key={at}>{problemText(problem)}</li>
                ))}
              </ul>
            )}
            <div className={layout.row}>
              <Button type="submit" leftSection={<IconDeviceFloppy size={17} />} loading={save.isPending} disabled={edited === text && nameError === undefined}>
                Save
              </Button>
              {(section === "channels" || (section === "stores" && textOf(draft.entry.kind) !== "local")) && <EntryTest draft={draft} />}
              {name !== undefined && (
                <>
                  <Button component={Link} to={`${entryAddress(section)}?copy=${encodeURIComponent(name)}`} variant="default" leftSection={<IconCopy size={17} />}>
                    Duplicate
                  </Button>
                  <RemoveEntry file={file} text={text} values={values} section={section} name={name} />
                </>
              )}
            </div>
          </div>
        </Card>
      </div>
    </form>
  );
}

/** Moves the focus to the first invalid field once for each submission, when its errors have been rendered. */
function useFocusOnError({ submissions, isChecked }: EntryDraft) {
  const form = useRef<HTMLFormElement>(null);
  const handled = useRef(0);
  useEffect(() => {
    if (!isChecked || handled.current === submissions) return;
    handled.current = submissions;
    form.current?.querySelector<HTMLElement>('[aria-invalid="true"]')?.focus();
  }, [submissions, isChecked]);
  return form;
}

function FileLink(): ReactNode {
  return (
    <Button component={Link} to="/settings?show=file">
      Edit the file
    </Button>
  );
}

function tryRead(text: string): { values?: Subject["values"]; error?: string } {
  try {
    return { values: readValues(text) };
  } catch (error) {
    return { error: sentence(error) };
  }
}
