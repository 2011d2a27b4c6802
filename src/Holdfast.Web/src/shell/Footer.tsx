import { Menu, UnstyledButton, VisuallyHidden } from "@mantine/core";
import { IconChevronUp, IconDownload, IconFileCertificate, IconKey, IconLogout, IconUserCircle } from "@tabler/icons-react";
import { useMutation } from "@tanstack/react-query";
import { lazy, Suspense, useState, type ReactNode } from "react";
import { holdfast } from "../api/holdfast";
import { useSetSession, useHasRole, useUser } from "../api/session";
import { useToast } from "../components/toast";
import { ColorSchemeControl } from "./ColorSchemeControl";
import css from "./Footer.module.css";

const PasswordDialog = lazy(() => import("./PasswordDialog"));

/** The footer of the navigation: colour scheme and account menu. */
export function Footer(): ReactNode {
  const user = useUser();
  const setSession = useSetSession();
  const toast = useToast();
  const isAdmin = useHasRole("admin");
  const [isChanging, setChanging] = useState(false);
  const leave = useMutation({
    mutationFn: () => holdfast.session.end(),
    onSuccess: () => setSession("signed-out"),
    onError: toast.problem,
  });
  return (
    <div className={css.footer}>
      <ColorSchemeControl />
      <Menu position="top-start" width={240} withinPortal>
        <Menu.Target>
          <UnstyledButton className={css.person}>
            <IconUserCircle size={22} stroke={1.6} aria-hidden />
            <VisuallyHidden>Account </VisuallyHidden>
            <span className={css.name}>
              <strong>{user.name}</strong>
              <span>{user.role}</span>
            </span>
            <IconChevronUp size={16} aria-hidden />
          </UnstyledButton>
        </Menu.Target>
        <Menu.Dropdown>
          {isAdmin && (
            <Menu.Item component="a" href={holdfast.supportBundle} download leftSection={<IconDownload size={16} />}>
              Download support bundle
            </Menu.Item>
          )}
          <Menu.Item component="a" href="/licenses.md" target="_blank" leftSection={<IconFileCertificate size={16} />}>
            Licences
          </Menu.Item>
          <Menu.Item leftSection={<IconKey size={16} />} onClick={() => setChanging(true)}>
            Change password
          </Menu.Item>
          <Menu.Item leftSection={<IconLogout size={16} />} onClick={() => leave.mutate()}>
            Sign out
          </Menu.Item>
        </Menu.Dropdown>
      </Menu>
      <Suspense>{isChanging && <PasswordDialog close={() => setChanging(false)} />}</Suspense>
    </div>
  );
}
