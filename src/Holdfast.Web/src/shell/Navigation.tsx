import {
  IconActivity,
  IconApi,
  IconBell,
  IconBox,
  IconChartBar,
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
import { useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { NavLink } from "react-router";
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
}

/** Links to all pages, in groups: data, activity and system. */
export function Navigation(): ReactNode {
  const status = useQuery({ queryKey: ["status"], queryFn: ({ signal }) => holdfast.status(signal) });
  const isAdmin = useHasRole("admin");
  const open = status.data?.open_groups;
  return (
    <div className={css.column}>
      <div className={css.brand}>
        <Brand />
      </div>
      <nav aria-label="Pages">
        <NavGroup
          items={[
            { to: "/", label: "Overview", icon: IconLayoutDashboard },
            { to: "/jobs", label: "Jobs", icon: IconRefresh },
            { to: "/files", label: "Files", icon: IconFileSearch },
            { to: "/timeline", label: "Timeline", icon: IconTimeline },
            { to: "/space", label: "Space", icon: IconChartBar },
            { to: "/stores", label: "Stores", icon: IconDatabase },
            ...(status.data?.is_clustered === true ? [{ to: "/cluster", label: "Cluster", icon: IconServer }] : []),
            ...((status.data?.environment_sources ?? 0) > 0 ? [{ to: "/environments", label: "Environments", icon: IconBox }] : []),
          ]}
        />
        <NavGroup
          title="Activity"
          items={[
            { to: "/findings", label: "Findings", icon: IconShieldCheck, count: open },
            { to: "/runs", label: "Runs", icon: IconHistory },
            { to: "/events", label: "Events", icon: IconActivity },
            { to: "/logs", label: "Logs", icon: IconListDetails },
            { to: "/reports", label: "Reports", icon: IconClipboardText },
          ]}
        />
        <NavGroup
          title="System"
          items={[
            { to: "/notifications", label: "Notifications", icon: IconBell },
            { to: "/settings", label: "Settings", icon: IconSettings },
            ...(isAdmin ? [{ to: "/accounts", label: "Accounts", icon: IconUsers }, { to: "/audit", label: "Audit log", icon: IconListCheck }] : []),
            { to: "/api", label: "API", icon: IconApi },
          ]}
        />
      </nav>
      <Footer />
    </div>
  );
}

function NavGroup({ title, items }: { readonly title?: string; readonly items: readonly NavItem[] }): ReactNode {
  return (
    <>
      {title !== undefined && <h2 className={css.title}>{title}</h2>}
      <ul className={css.list}>
        {items.map(({ to, label, icon: Sign, count }) => (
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
