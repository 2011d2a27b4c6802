import { useState, type ReactNode } from "react";
import css from "./Disclosure.module.css";

/** Cards that few people need. They are loaded when somebody opens them. */
export function Disclosure({ title, children }: { readonly title: string; readonly children: ReactNode }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <details className={css.disclosure} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{title}</summary>
      {isOpen && <div className={css.content}>{children}</div>}
    </details>
  );
}
