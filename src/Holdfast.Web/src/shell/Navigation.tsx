import {
  IconActivity,
  IconApi,
  IconBell,
  IconBox,
  IconChartBar,
  IconChevronDown,
  IconChevronUp,
  IconClipboardText,
  IconDatabase,
  IconFileSearch,
  IconHistory,
  IconLayoutDashboard,
  IconListCheck,
  IconListDetails,
  IconRefresh,
  IconServer,
  IconSettings,
  IconShieldCheck,
  IconTimeline,
  IconUsers,
  type Icon,
} from "@tabler/icons-react";
import { useLocalStorage } from "@mantine/hooks";
import { useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { NavLink, useLocation } from "react-router";
import { holdfast } from "../api/holdfast";
import { useHasRole } from "../api/session";
import { Brand } from "./Brand";
import { Footer } from "./Footer";
import css from "./Navigation.module.css";

interface NavItem {
  readonly to: string;
  readonly label: string;
  readonly icon: Icon;
  readonly count?: number | undefined;
  /** Whether it is listed only on request, or while it is open. */
  readonly isRare?: boolean;
}

/** Links to all pages, in groups: data, activity and system. */
export function Navigation(): ReactNode {
  const status = useQuery({ queryKey: ["status"], queryFn: ({ signal }) => holdfast.status(signal) });
  const isAdmin = useHasRole("admin");
  const open = status.data?.open_groups;
  const [showsAll, showAll] = useLocalStorage({ key: "holdfast-all-pages", defaultValue: false, getInitialValueInEffect: false });
  const isNew = status.data?.jobs.length === 0;
  const Chevron = showsAll ? IconChevronUp : IconChevronDown;
  return (
    <div className={css.column}>
      <div className={css.brand}>
        <Brand />
      </div>
      <nav aria-label="Pages">
        <NavGroup
          showsAll={showsAll}
          items={[
            { to: "/", label: "Overview", icon: IconLayoutDashboard },
            { to: "/jobs", label: "Jobs", icon: IconRefresh, isRare: isNew },
            { to: "/files", label: "Files", icon: IconFileSearch, isRare: isNew },
            { to: "/timeline", label: "Timeline", icon: IconTimeline, isRare: isNew },
            { to: "/space", label: "Space", icon: IconChartBar, isRare: isNew },
            { to: "/stores", label: "Stores", icon: IconDatabase, isRare: status.data?.stores.length === 0 },
            ...(status.data?.is_clustered === true ? [{ to: "/cluster", label: "Cluster", icon: IconServer }] : []),
            ...((status.data?.environment_sources ?? 0) > 0 ? [{ to: "/environments", label: "Environments", icon: IconBox }] : []),
          ]}
        />
        <NavGroup
          showsAll={showsAll}
          title="Activity"
          items={[
            { to: "/findings", label: "Findings", icon: IconShieldCheck, count: open, isRare: (open ?? 0) === 0 },
            { to: "/runs", label: "Runs", icon: IconHistory, isRare: isNew },
            { to: "/events", label: "Events", icon: IconActivity, isRare: true },
            { to: "/logs", label: "Logs", icon: IconListDetails, isRare: true },
            { to: "/reports", label: "Reports", icon: IconClipboardText, isRare: true },
          ]}
        />
        <NavGroup
          showsAll={showsAll}
          title="System"
          items={[
            { to: "/notifications", label: "Notifications", icon: IconBell, isRare: true },
            { to: "/settings", label: "Settings", icon: IconSettings },
            ...(isAdmin ? [{ to: "/accounts", label: "Accounts", icon: IconUsers, isRare: true }, { to: "/audit", label: "Audit log", icon: IconListCheck, isRare: true }] : []),
            { to: "/api", label: "API", icon: IconApi, isRare: true },
          ]}
        />
        <button type="button" className={`${css.item ?? ""} ${css.more ?? ""}`} aria-expanded={showsAll} onClick={() => showAll(!showsAll)}>
          <Chevron size={19} stroke={1.7} aria-hidden />
          {showsAll ? "Fewer pages" : "All pages"}
        </button>
      </nav>
      <Footer />
    </div>
  );
}

function NavGroup({ title, items, showsAll }: { readonly title?: string; readonly items: readonly NavItem[]; readonly showsAll: boolean }): ReactNode {
  const { pathname } = useLocation();
  const shown = items.filter(({ to, isRare }) => showsAll || isRare !== true || pathname.startsWith(to));
  if (shown.length === 0) return null;
  return (
    <>
      {title !== undefined && showsAll && <h2 className={css.title}>{title}</h2>}
      <ul className={css.list}>
        {shown.map(({ to, label, icon: Sign, count }) => (
          <li key={to}>
            <NavLink to={to} end={to === "/"} className={css.item ?? ""}>
              <Sign size={19} stroke={1.7} aria-hidden />
              <span className={css.label}>{label}</span>
              {count !== undefined && count > 0 && (
                <span className={css.count}>
                  {count}
                  <span className={css.hidden}> open</span>
                </span>
              )}
            </NavLink>
          </li>
        ))}
      </ul>
    </>
  );
}
