import { IconLifebuoy, IconShieldPlus } from "@tabler/icons-react";
import type { ReactNode } from "react";
import { Link } from "react-router";
import { Page } from "../../components/Page";
import css from "./FirstChoice.module.css";

/** The first page of an installation without jobs. */
export function FirstChoice(): ReactNode {
  return (
    <Page title="Get started" lead="Nothing on this machine is protected yet.">
      <div className={css.choices}>
        <Link to="/start">
          <IconShieldPlus size={36} stroke={1.5} aria-hidden />
          <strong>Start a backup</strong>
          Copy your files to a disk, a server or a cloud, on a schedule.
        </Link>
        <Link to="/recover">
          <IconLifebuoy size={36} stroke={1.5} aria-hidden />
          <strong>I have a backup</strong>
          Get the files of a lost machine back, and continue their backup from here.
        </Link>
      </div>
    </Page>
  );
}
