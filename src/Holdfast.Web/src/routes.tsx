import { lazy, Suspense, type ReactNode } from "react";
import { Navigate, Route, Routes } from "react-router";
import { OverviewPage } from "./pages/overview/OverviewPage";
import { NotFoundPage } from "./pages/NotFoundPage";
import { Loading } from "./components/Loading";

const JobsPage = lazy(() => import("./pages/jobs/JobsPage"));
const JobPage = lazy(() => import("./pages/jobs/JobPage"));
const RunsPage = lazy(() => import("./pages/runs/RunsPage"));
const RunPage = lazy(() => import("./pages/runs/RunPage"));
const FilesPage = lazy(() => import("./pages/files/FilesPage"));
const FilePage = lazy(() => import("./pages/files/FilePage"));
const TimelinePage = lazy(() => import("./pages/timeline/TimelinePage"));
const OwnFilesPage = lazy(() => import("./pages/own/OwnFilesPage"));
const SpacePage = lazy(() => import("./pages/space/SpacePage"));
const FoldersPage = lazy(() => import("./pages/folders/FoldersPage"));
const StoresPage = lazy(() => import("./pages/stores/StoresPage"));
const ClusterPage = lazy(() => import("./pages/cluster/ClusterPage"));
const EnvironmentsPage = lazy(() => import("./pages/environments/EnvironmentsPage"));
const FindingsPage = lazy(() => import("./pages/findings/FindingsPage"));
const EventsPage = lazy(() => import("./pages/events/EventsPage"));
const LogsPage = lazy(() => import("./pages/logs/LogsPage"));
const ReportsPage = lazy(() => import("./pages/reports/ReportsPage"));
const NotificationsPage = lazy(() => import("./pages/notifications/NotificationsPage"));
const SettingsPage = lazy(() => import("./pages/settings/SettingsPage"));
const EntryPage = lazy(() => import("./pages/entry/EntryPage"));
const StartPage = lazy(() => import("./pages/start/StartPage"));
const RecoverPage = lazy(() => import("./pages/recover/RecoverPage"));
const AccountsPage = lazy(() => import("./pages/accounts/AccountsPage"));
const AuditPage = lazy(() => import("./pages/audit/AuditPage"));
const ReferencePage = lazy(() => import("./pages/reference/ReferencePage"));

/** The routes of a limited account. */
export function OwnRoutes(): ReactNode {
  return (
    <Suspense fallback={<Loading what="the page" />}>
      <Routes>
        <Route path="files" element={<OwnFilesPage />} />
        <Route path="files/:store" element={<FilePage />} />
        <Route path="space" element={<SpacePage />} />
        <Route path="*" element={<Navigate to="/files" replace />} />
      </Routes>
    </Suspense>
  );
}

/** The routes. The overview is part of the first load, every other page is loaded when it is opened. */
export function AppRoutes(): ReactNode {
  return (
    <Suspense fallback={<Loading what="the page" />}>
      <Routes>
        <Route index element={<OverviewPage />} />
        <Route path="jobs" element={<JobsPage />} />
        <Route path="jobs/:job" element={<JobPage />} />
        <Route path="runs" element={<RunsPage />} />
        <Route path="runs/:run" element={<RunPage />} />
        <Route path="files" element={<FilesPage />} />
        <Route path="files/:store" element={<FilePage />} />
        <Route path="timeline" element={<TimelinePage />} />
        <Route path="space" element={<SpacePage />} />
        <Route path="stores" element={<StoresPage />} />
        <Route path="stores/:store/folders" element={<FoldersPage />} />
        <Route path="cluster" element={<ClusterPage />} />
        <Route path="environments" element={<EnvironmentsPage />} />
        <Route path="findings" element={<FindingsPage />} />
        <Route path="events" element={<EventsPage />} />
        <Route path="logs" element={<LogsPage />} />
        <Route path="reports" element={<ReportsPage />} />
        <Route path="reports/:report" element={<ReportsPage />} />
        <Route path="notifications" element={<NotificationsPage />} />
        <Route path="settings" element={<SettingsPage />} />
        <Route path="settings/:section" element={<EntryPage />} />
        <Route path="settings/:section/:name" element={<EntryPage />} />
        <Route path="start" element={<StartPage />} />
        <Route path="recover" element={<RecoverPage />} />
        <Route path="setup" element={<Navigate to="/" replace />} />
        <Route path="accounts" element={<AccountsPage />} />
        <Route path="audit" element={<AuditPage />} />
        <Route path="api" element={<ReferencePage />} />
        <Route path="*" element={<NotFoundPage />} />
      </Routes>
    </Suspense>
  );
}
