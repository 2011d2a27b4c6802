import { PasswordInput } from "@mantine/core";
import { useState, type ReactNode } from "react";
import { holdfast } from "../api/holdfast";
import { useUser } from "../api/session";
import { ConfirmDialog } from "../components/ConfirmDialog";
import layout from "../components/layout.module.css";
import { useAction } from "../components/useAction";

const shortest = 12;

/** Changes the password of the account that is signed in. */
export default function PasswordDialog({ close }: { readonly close: () => void }): ReactNode {
  const { name } = useUser();
  const [current, setCurrent] = useState("");
  const [password, setPassword] = useState("");
  const act = useAction({
    act: async () => {
      await holdfast.account.changePassword(current, password);
      // The change ends all sessions, also this one.
      await holdfast.session.begin(name, password);
    },
    done: () => "Password changed. Other sessions are signed out.",
    changes: [],
    then: close,
  });
  return (
    <ConfirmDialog
      title="Change password"
      isOpen
      close={close}
      yes="Change"
      isBusy={act.isPending}
      isBlocked={current === "" || password.length < shortest}
      onYes={() => act.mutate()}
    >
      <div className={layout.stack}>
        <PasswordInput
          label="Current password"
          data-autofocus
          autoComplete="current-password"
          value={current}
          onChange={(event) => setCurrent(event.currentTarget.value)}
          visibilityToggleButtonProps={{ "aria-label": "Show or hide password" }}
        />
        <PasswordInput
          label="New password"
          description={`At least ${shortest} characters.`}
          autoComplete="new-password"
          value={password}
          onChange={(event) => setPassword(event.currentTarget.value)}
          visibilityToggleButtonProps={{ "aria-label": "Show or hide password" }}
        />
      </div>
    </ConfirmDialog>
  );
}
