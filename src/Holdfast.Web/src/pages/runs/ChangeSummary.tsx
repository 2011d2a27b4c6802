import type { ReactNode } from "react";
import type { Run } from "../../api/model";
import { count } from "../../formatting/amounts";
import { effectsOf, effectText, isIncomplete, isPlan, madeText, othersOf } from "../../formatting/operations";
import css from "./ChangeSummary.module.css";

/** The number of changes by effect, as text and as a bar. */
export function ChangeSummary({ run }: { readonly run: Run }): ReactNode {
  const effects = effectsOf(run.tally);
  const others = othersOf(run.tally);
  // The changes are counted when the run has a plan.
  if (effects.length === 0 && run.state === "running") return null;
  if (effects.length === 0) return <p className={css.none}>{others.join(", ") || "No changes needed"}.</p>;
  return (
    <div className={css.tally}>
      {isIncomplete(run) && <p className={css.none}>Incomplete: {madeText(run.tally)}. The plan was:</p>}
      <div className={css.bar} aria-hidden>
        {effects.map(({ effect, count: many }) => (
          <span key={effect} data-effect={effect} style={{ flexGrow: many }} />
        ))}
      </div>
      <ul className={css.words}>
        {effects.map(({ effect, count: many }) => (
          <li key={effect} data-effect={effect}>
            <strong>{count(many)}</strong> {effectText(effect, many, isPlan(run) || isIncomplete(run))}
          </li>
        ))}
      </ul>
      {others.length > 0 && <p className={css.none}>Also {others.join(", ")}.</p>}
    </div>
  );
}
