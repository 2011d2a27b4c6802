import { IconChartBar, IconFileSearch } from "@tabler/icons-react";
import type { ReactNode } from "react";
import { NavLink } from "react-router";
import { Brand } from "./Brand";
import { Footer } from "./Footer";
import css from "./Navigation.module.css";

const items = [
  { to: "/files", label: "My files", icon: IconFileSearch },
  { to: "/space", label: "Space", icon: IconChartBar },
];

/** Links to the pages of a limited account. */
export function OwnNavigation(): ReactNode {
  return (
    <div className={css.column}>
      <div className={css.brand}>
        <Brand />
      </div>
      <nav aria-label="Pages">
        <ul className={css.list}>
          {items.map(({ to, label, icon: Sign }) => (
            <li key={to}>
              <NavLink to={to} className={css.item ?? ""}>
                <Sign size={19} stroke={1.7} aria-hidden />
                <span className={css.label}>{label}</span>
              </NavLink>
            </li>
          ))}
        </ul>
      </nav>
      <Footer />
    </div>
  );
}
