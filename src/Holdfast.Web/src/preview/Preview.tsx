import { IconEyeOff } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";
import { useState, type ReactNode } from "react";
import { useFileRole } from "../api/account";
import { holdfast } from "../api/holdfast";
import { useHasRole } from "../api/session";
import { Notice } from "../components/Notice";
import { QueryResult } from "../components/QueryResult";
import { DiffView } from "../configuration/DiffView";
import { placeQuery, type Place } from "../formatting/places";
import { comparable, readContent, type Content } from "./content";
import type { Cell } from "./notebook";
import css from "./Preview.module.css";

/** Shows a text, a picture or a notebook. */
export function Preview({ place }: { readonly place: Place }): ReactNode {
  const content = useContent(place);
  if (!content.isEnabled) return <NoPreview>Reading files requires the role operator.</NoPreview>;
  return (
    <QueryResult of={content} what="the preview">
      {(found) => <Shown content={found} />}
    </QueryResult>
  );
}

interface Side {
  readonly place: Place;
  readonly label: string;
}

/** Shows the lines in which two versions differ, or both versions if they have no lines. */
export function Comparison({ before, after }: { readonly before: Side; readonly after: Side }): ReactNode {
  const [first, second] = [useContent(before.place), useContent(after.place)];
  if (!first.isEnabled) return <NoPreview>Reading files requires the role operator.</NoPreview>;
  if (first.data === undefined || second.data === undefined)
    return (
      <QueryResult of={first.data === undefined ? first : second} what="the comparison">
        {() => null}
      </QueryResult>
    );
  const [old, next] = [comparable(first.data), comparable(second.data)];
  if (old === undefined || next === undefined)
    return (
      <div className={css.sides}>
        <figure>
          <figcaption>{before.label}</figcaption>
          <Shown content={first.data} />
        </figure>
        <figure>
          <figcaption>{after.label}</figcaption>
          <Shown content={second.data} />
        </figure>
      </div>
    );
  return (
    <div>
      <p className={css.legend}>
        <span data-side="before">− {before.label}</span>
        <span data-side="after">+ {after.label}</span>
        {first.data.type === "notebook" && <span>Outputs are not compared.</span>}
        {[first.data, second.data].some((one) => one.type === "text" && one.isCut) && (
          <span>Only the first megabyte is compared.</span>
        )}
      </p>
      <DiffView before={old} after={next} />
    </div>
  );
}

function useContent(place: Place) {
  const query = { store: place.store, ...placeQuery(place) };
  const isPast = place.snapshot !== undefined;
  return useQuery({
    queryKey: [isPast ? "content" : "files", "content", query],
    queryFn: async ({ signal }) => readContent(place.path, await holdfast.files.content(query, signal)),
    enabled: useHasRole(useFileRole()),
    staleTime: isPast ? Infinity : 0,
    gcTime: 30_000,
    refetchOnWindowFocus: false,
    structuralSharing: false,
  });
}

function Shown({ content }: { readonly content: Content }): ReactNode {
  if (content.type === "none") return <NoPreview>{content.reason}</NoPreview>;
  if (content.type === "picture") return <Picture address={content.address} />;
  return (
    <div className={css.frame} role="group" aria-label="Preview" tabIndex={0}>
      {content.type === "notebook" ? (
        content.cells.map((cell, at) => <NotebookCell key={at} cell={cell} />)
      ) : (
        <>
          {content.text === "" ? <p className={css.note}>The file is empty.</p> : <pre>{content.text}</pre>}
          {content.isCut && <p className={css.note}>Download the file to see the rest.</p>}
        </>
      )}
    </div>
  );
}

function NotebookCell({ cell: { isCode, source, outputs } }: { readonly cell: Cell }): ReactNode {
  if (!isCode)
    return (
      <div className={css.prose}>
        {source.split("\n").map((line, at) => (
          <p key={at}>{/^#+ /.test(line) ? <strong>{line.replace(/^#+ /, "")}</strong> : line}</p>
        ))}
      </div>
    );
  return (
    <div className={css.cell}>
      <pre className={css.code}>{source}</pre>
      {outputs.map((output, at) =>
        "text" in output ? <pre key={at}>{output.text}</pre> : <Picture key={at} address={output.picture} />,
      )}
    </div>
  );
}

function Picture({ address }: { readonly address: string }): ReactNode {
  const [broken, setBroken] = useState<string>();
  if (broken === address) return <NoPreview>It is no picture that this browser can show.</NoPreview>;
  return <img className={css.picture} src={address} alt="Preview of the picture" onError={() => setBroken(address)} />;
}

function NoPreview({ children }: { readonly children: ReactNode }): ReactNode {
  return (
    <Notice icon={IconEyeOff} title="No preview">
      {children}
    </Notice>
  );
}
