import type { Plain } from "./plain";
import type { components } from "./schema";

type Schemas = components["schemas"];

export type AccountDirectory = Plain<Schemas["AccountDirectory"]>;
export type AuditEntry = Plain<Schemas["AuditRow"]>;
export type Channel = Plain<Schemas["ChannelRow"]>;
export type ChannelTest = Plain<Schemas["ChannelTest"]>;
export type Check = Plain<Schemas["CheckRow"]>;
export type Copy = Plain<Schemas["CopyRow"]>;
export type Day = Plain<Schemas["DayRow"]>;
export type DraftTest = Plain<Schemas["DraftTest"]>;
export type DraftTestResult = Plain<Schemas["DraftTestResult"]>;
export type DirectoryListing = Plain<Schemas["DirectoryListing"]>;
export type ClusterBalance = Plain<Schemas["ClusterBalanceRow"]>;
export type ClusterJob = Plain<Schemas["ClusterJobRow"]>;
export type ClusterNode = Plain<Schemas["ClusterNodeRow"]>;
export type ClusterTree = Plain<Schemas["ClusterTreeRow"]>;
export type ClusterPart = Plain<Schemas["ClusterPartRow"]>;
export type Decision = Plain<Schemas["DecisionRow"]>;
export type Difference = Plain<Schemas["DifferenceRow"]>;
export type Entry = Plain<Schemas["EntryRow"]>;
export type Estimate = Plain<Schemas["EstimateRow"]>;
export type Environment = Plain<Schemas["EnvironmentRow"]>;
export type EnvironmentSource = Plain<Schemas["EnvironmentSourceRow"]>;
export type EventRecord = Plain<Schemas["EventRecord"]>;
export type FileRow = Plain<Schemas["FileRow"]>;
export type FileRestore = Plain<Schemas["FileRestore"]>;
export type FileVersions = Plain<Schemas["FileVersions"]>;
export type Finding = Plain<Schemas["FindingRow"]>;
export type FirstSettings = Plain<Schemas["FirstSettings"]>;
export type FirstMail = Plain<Schemas["FirstMail"]>;
export type FirstStore = Plain<Schemas["FirstStore"]>;
export type FoundBackup = Plain<Schemas["FoundBackup"]>;
export type FoundJob = Plain<Schemas["FoundJob"]>;
export type JobRecovery = Plain<Schemas["JobRecovery"]>;
export type NewKey = Plain<Schemas["NewKey"]>;
export type ProtectedCopy = Plain<Schemas["ProtectedCopy"]>;
export type ProtectionGap = Plain<Schemas["ProtectionGap"]>;
export type RecoverySettings = Plain<Schemas["RecoverySettings"]>;
export type SavedKey = Plain<Schemas["SavedKey"]>;
export type StoreDraft = Plain<Schemas["StoreDraft"]>;
export type Identity = Plain<Schemas["Identity"]>;
export type ImportedUser = Plain<Schemas["ImportedUserRow"]>;
export type Job = Plain<Schemas["JobDetail"]>;
export type JobPreview = Plain<Schemas["JobPreview"]>;
export type JobStatus = Plain<Schemas["JobStatus"]>;
export type LogLine = Plain<Schemas["LogRow"]>;
export type Operation = Plain<Schemas["OperationRow"]>;
export type Overview = Plain<Schemas["Overview"]>;
export type JobCopy = Plain<Schemas["CopyStatus"]>;
export type Progress = Plain<Schemas["ProgressRow"]>;
export type RestoreReport = Plain<Schemas["RestoreReport"]>;
export type RestoreAnswer = Plain<Schemas["RestoreAnswer"]>;
export type Run = Plain<Schemas["RunRow"]>;
export type RunAccepted = Plain<Schemas["RunAccepted"]>;
export type SettingsAnswer = Plain<Schemas["SettingsAnswer"]>;
export type SettingsProblem = Plain<Schemas["SettingsProblem"]>;
export type SettingsText = Plain<Schemas["SettingsText"]>;
export type WaitingFile = Plain<Schemas["WaitingFileStatus"]>;
export type Snapshot = Plain<Schemas["SnapshotRow"]>;
export type StoreDetail = Plain<Schemas["StoreDetail"]>;
export type StoreRow = Plain<Schemas["StoreRow"]>;
export type StoreTest = Plain<Schemas["StoreTest"]>;
export type Tally = Plain<Schemas["TallyRow"]>;
export type Token = Plain<Schemas["TokenRow"]>;
export type Usage = Plain<Schemas["UsageRow"]>;
export type UsageEntry = Plain<Schemas["UsageEntry"]>;
export type UserChange = Plain<Schemas["UserChange"]>;
export type UserImport = Plain<Schemas["UserImport"]>;
export type UserDirectory = Plain<Schemas["UserDirectoryRow"]>;
export type Version = Plain<Schemas["VersionRow"]>;
export type User = Plain<Schemas["UserRow"]>;

/** What somebody may do; every role may what those before it may. */
export type Role = "limited" | "viewer" | "operator" | "admin";

/** A piece of a list. */
export interface Listing<T> {
  readonly items: readonly T[];
  readonly next?: string;
}
