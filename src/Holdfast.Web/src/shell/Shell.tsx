import { useDisclosure } from "@mantine/hooks";
import { useEffect, type ReactNode } from "react";
import { useLocation } from "react-router";
import { useIsLimited } from "../api/account";
import { useLiveEvents } from "../api/live";
import { ErrorBoundary } from "../components/ErrorBoundary";
import { ConnectionBanner } from "./ConnectionBanner";
import { Navigation } from "./Navigation";
import { OwnNavigation } from "./OwnNavigation";
import { TopBar } from "./TopBar";
import css from "./Shell.module.css";

/** The frame of every page: navigation, top bar on narrow screens, and connection banner. */
export function Shell({ children }: { readonly children: ReactNode }): ReactNode {
  const [isOpen, { toggle, close }] = useDisclosure(false);
  const { pathname } = useLocation();
  const isLimited = useIsLimited();
  useLiveEvents(!isLimited);
  useEffect(close, [pathname, close]);
  return (
    <div className={css.shell}>
      <a className={css.skip} href="#content">
        Skip to content
      </a>
      <TopBar isOpen={isOpen} toggle={toggle} />
      <aside className={css.side} data-open={isOpen || undefined} id="navigation" onKeyDown={(key) => key.key === "Escape" && close()}>
        {isLimited ? <OwnNavigation /> : <Navigation />}
      </aside>
      {isOpen && <div className={css.veil} onClick={close} aria-hidden />}
      <div className={css.main}>
        <ConnectionBanner />
        <main id="content" className={css.content} tabIndex={-1}>
          <ErrorBoundary key={pathname}>{children}</ErrorBoundary>
        </main>
      </div>
    </div>
  );
}
