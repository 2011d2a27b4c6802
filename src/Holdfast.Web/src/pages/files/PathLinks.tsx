import type { ReactNode } from "react";
import { Link } from "react-router";
import { directoryAround, useAccount } from "../../api/account";
import layout from "../../components/layout.module.css";
import { directoryAddress, pathParts, type Place } from "../../formatting/places";
import css from "./PathLinks.module.css";

interface Props {
  readonly place: Place;
  readonly address?: (directory: Place) => string;
}

/** The store and the directories above a path, as links to their contents. */
export function PathLinks({ place, address = directoryAddress }: Props): ReactNode {
  // A limited account cannot open what is above its directory.
  const top = directoryAround(useAccount().data?.directories ?? [], place)?.path ?? "";
  const parts = [{ name: place.store, path: "" }, ...pathParts(place)].filter(({ path }) => path.length >= top.length);
  return (
    <nav aria-label="Path">
      <ol className={css.path}>
        {parts.map((part, index) => (
          <li key={part.path}>
            {index === parts.length - 1 ? (
              <span aria-current="page">{part.name}</span>
            ) : (
              <Link className={layout.link} to={address({ ...place, bytes: undefined, ...part })}>
                {part.name}
              </Link>
            )}
          </li>
        ))}
      </ol>
    </nav>
  );
}
