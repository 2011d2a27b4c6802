import { Checkbox, PasswordInput, Radio, TextInput } from "@mantine/core";
import { useState, type ReactNode } from "react";
import layout from "../../components/layout.module.css";
import type { Schedule } from "../../configuration/schedule";
import { ScheduleField } from "../../configuration/ScheduleField";
import { methodErrors, type Errors } from "./answers";
import { StepForm } from "./StepForm";
import type { StepProps } from "./steps";
import css from "./StartPage.module.css";

export const times: readonly Schedule["type"][] = ["daily", "weekly", "cron"];

/** Asks how and when the data is copied, and who is told about failures. */
export function MethodStep({ answers, change, back, next }: StepProps): ReactNode {
  const [errors, setErrors] = useState<Errors>({});
  return (
    <StepForm
      title="How, and when?"
      back={back}
      next="Preview"
      errors={errors}
      onNext={() => {
        const found = methodErrors(answers);
        if (Object.keys(found).length > 0) setErrors(found);
        else next();
      }}
    >
      <Radio.Group aria-label="Kind of copy" value={answers.kind} onChange={(kind) => change({ kind })}>
        <div className={css.choices}>
          <Radio value="backup" label="Backup with versions" description="Keeps earlier versions of changed and deleted files." />
          <Radio value="mirror" label="Mirror" description="Keeps one identical copy. Replaced files move to a trash." />
        </div>
      </Radio.Group>
      <ScheduleField value={answers.schedule} types={times} error={errors.schedule} onChange={(schedule) => change({ schedule })} />
      <TextInput
        label={answers.kind === "backup" ? "Keep earlier versions for" : "Keep replaced files for"}
        w="14rem"
        inputMode="numeric"
        rightSection="days"
        rightSectionWidth="3.5rem"
        value={answers.keep}
        error={errors.keep}
        onChange={(event) => change({ keep: event.currentTarget.value.trim() })}
      />
      <CheckFields answers={answers} change={change} errors={errors} />
    </StepForm>
  );
}

type FieldProps = Pick<StepProps, "answers" | "change"> & { readonly errors: Errors };

/** Asks how faults are found and told. */
export function CheckFields({ asksMail = true, ...props }: FieldProps & { readonly asksMail?: boolean }): ReactNode {
  const { answers, change } = props;
  return (
    <>
      <Checkbox label="Test the restore of a few files after each run" checked={answers.drills} onChange={(event) => change({ drills: event.currentTarget.checked })} />
      {asksMail && <Checkbox label="Send an email when something fails" checked={answers.hasMail} onChange={(event) => change({ hasMail: event.currentTarget.checked })} />}
      {answers.hasMail && <MailFields {...props} />}
    </>
  );
}

function MailFields({ answers, change, errors }: FieldProps): ReactNode {
  const field = (key: "mailTo" | "mailHost" | "mailPort" | "mailUser") => ({ value: answers[key], error: errors[key], autoComplete: "off", onChange: (event: { currentTarget: HTMLInputElement }) => change({ [key]: event.currentTarget.value.trim() }) });
  return (
    <div className={css.mail}>
      <TextInput label="Send to" type="email" placeholder="you@example.org" {...field("mailTo")} />
      <div className={css.server}>
        <TextInput label="Mail server" placeholder="smtp.example.org" {...field("mailHost")} />
        <TextInput label="Port" inputMode="numeric" {...field("mailPort")} />
      </div>
      <TextInput label="User name" {...field("mailUser")} />
      <PasswordInput label="Password" autoComplete="new-password" value={answers.mailPassword} onChange={(event) => change({ mailPassword: event.currentTarget.value })} visibilityToggleButtonProps={{ "aria-label": "Show or hide password" }} />
      <p className={`${layout.faint ?? ""} ${layout.small ?? ""}`}>The password is stored in a file that only Holdfast can read.</p>
    </div>
  );
}
