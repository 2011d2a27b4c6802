import { useState, type ReactNode } from "react";
import { Link, useSearchParams } from "react-router";
import layout from "../../components/layout.module.css";
import { Page } from "../../components/Page";
import { entryAddress } from "../../configuration/sections";
import { defaults, type Answers } from "./answers";
import { MethodStep } from "./MethodStep";
import { PlaceStep } from "./PlaceStep";
import { PreviewStep } from "./PreviewStep";
import { StepList } from "./StepList";
import css from "./StartPage.module.css";

const steps = ["Places", "Schedule", "Preview"] as const;

/** A guide to a new backup or mirror, in three steps. */
export default function StartPage(): ReactNode {
  const [answers, setAnswers] = useState<Answers>({ ...defaults, from: { kind: "local", fields: { path: useSearchParams()[0].get("from") ?? "" } } });
  const [step, setStep] = useState(0);
  const props = { answers, change: (some: Partial<Answers>) => setAnswers((before) => ({ ...before, ...some })), back: () => setStep(step - 1), next: () => setStep(step + 1) };
  return (
    <div className={css.page}>
      <Page
        title="New backup"
        lead="Holdfast copies your files on schedule, verifies the copies, and reports problems."
        actions={
          <div className={css.links}>
            <Link className={layout.link} to="/recover">
              I have a backup
            </Link>
            <Link className={layout.link} to={entryAddress("jobs")}>
              All kinds of jobs
            </Link>
          </div>
        }
      >
        <StepList steps={steps} current={step} />
        {step === 0 && <PlaceStep {...props} />}
        {step === 1 && <MethodStep {...props} />}
        {step === 2 && <PreviewStep {...props} />}
      </Page>
    </div>
  );
}
