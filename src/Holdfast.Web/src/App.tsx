import type { ReactNode } from "react";
import { UserContext, useSession } from "./api/session";
import { SetupPage } from "./pages/signin/SetupPage";
import { SignInPage } from "./pages/signin/SignInPage";
import { ErrorNotice } from "./components/ErrorNotice";
import { Loading } from "./components/Loading";
import { AppRoutes, OwnRoutes } from "./routes";
import { Shell } from "./shell/Shell";

/** The dashboard: the sign-in or setup form, or the shell with a page in it. */
export function App(): ReactNode {
  const session = useSession();
  if (session.isPending) return <Loading what="the dashboard" />;
  if (session.data === undefined) return <ErrorNotice error={session.error} again={() => void session.refetch()} />;
  if (session.data === "setup") return <SetupPage />;
  if (session.data === "signed-out") return <SignInPage />;
  return (
    <UserContext value={session.data}>
      <Shell>
        {session.data.role === "limited" ? <OwnRoutes /> : <AppRoutes />}
      </Shell>
    </UserContext>
  );
}
