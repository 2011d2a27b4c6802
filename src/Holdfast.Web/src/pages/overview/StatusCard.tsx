import { IconShieldCheck, IconShieldExclamation, IconShieldX, type Icon } from "@tabler/icons-react";
import type { ReactNode } from "react";
import type { Overview } from "../../api/model";
import { Message } from "../../components/Message";
import { withoutRepetitions } from "../../formatting/repeated";
import { stateLabel, type Tone } from "../../formatting/states";
import css from "./StatusCard.module.css";

const signs: Readonly<Partial<Record<Tone, Icon>>> = { good: IconShieldCheck, warn: IconShieldExclamation, bad: IconShieldX };

/** The overall status in one sentence, with its reasons. */
export function StatusCard({ status }: { readonly status: Overview }): ReactNode {
  const { tone, label } = stateLabel(status.health);
  const Sign = signs[tone] ?? IconShieldExclamation;
  // The page lists findings in a card of their own.
  const [summary = status.summary, ...reasons] = withoutRepetitions([...new Set(status.headlines)]);
  const [title, rest] = split(summary);
  return (
    <section className={css.status} data-tone={tone} aria-label="Status">
      <span className={css.sign}>
        <Sign size={38} stroke={1.5} role="img" aria-label={label} />
      </span>
      <div>
        <p className={css.title}>{title}</p>
        {rest !== "" && (
          <p className={css.rest}>
            <Message text={rest} />
          </p>
        )}
        {reasons.length > 0 && (
          <ul className={css.reasons}>
            {reasons.map((reason) => (
              <li key={reason}>
                <Message text={reason} />
              </li>
            ))}
          </ul>
        )}
      </div>
    </section>
  );
}

// "Your data is safe: 2 jobs healthy" becomes a title with its reason below. "photos: 3 files failed" names a job, and stays whole.
function split(summary: string): [string, string] {
  const colon = summary.indexOf(": ");
  if (colon < 0 || !summary.slice(0, colon).includes(" ")) return [`${summary}.`, ""];
  const rest = summary.slice(colon + 2);
  // The name of a store or a job keeps its spelling.
  const isName = /^\S+: /.test(rest);
  return [`${summary.slice(0, colon)}.`, isName ? rest : rest.charAt(0).toUpperCase() + rest.slice(1)];
}
