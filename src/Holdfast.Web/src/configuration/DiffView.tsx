import { useMemo, type ReactNode } from "react";
import { diffLines, type DiffLine } from "./textDiff";
import css from "./DiffView.module.css";

interface Props {
  readonly before: string;
  readonly after: string;
}

const mostLines = 3000;

/** The lines that a change of a text adds and removes. */
export function DiffView({ before, after }: Props): ReactNode {
  const lines = useMemo(() => diffLines(before, after), [before, after]);
  if (lines.length === 0) return <p className={css.none}>No changes.</p>;
  return (
    <ol className={css.diff} aria-label="Changed lines" tabIndex={0}>
      {lines.slice(0, mostLines).map((line, at) => (
        <li key={at} data-type={line.type}>
          {line.type === "added" ? <ins>{marked(line)}</ins> : line.type === "removed" ? <del>{marked(line)}</del> : line.text}
        </li>
      ))}
      {lines.length > mostLines && <li data-type="gap"> More lines differ.</li>}
    </ol>
  );
}

function marked({ text, part }: DiffLine): ReactNode {
  if (part === undefined) return text;
  const [from, to] = part;
  return (
    <>
      {text.slice(0, from)}
      <b>{text.slice(from, to)}</b>
      {text.slice(to)}
    </>
  );
}
