import type { FoundBackup, RecoverySettings } from "../../api/model";

/** A backup whose catalog was read. */
export interface Opened {
  /** Its place and keys, as the API takes them. */
  readonly place: Omit<RecoverySettings, "text">;
  readonly backup: FoundBackup;
}
