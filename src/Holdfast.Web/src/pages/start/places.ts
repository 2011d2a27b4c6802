/** A kind of place that the guide can set up. */
export type PlaceKind = "local" | "s3" | "sftp" | "google-drive" | "rclone" | "rest";

/** Where data is, or where copies go, as typed. */
export interface Place {
  readonly kind: PlaceKind;
  /** The fields of the store in the configuration. */
  readonly fields: Readonly<Record<string, string>>;
}

export interface PlaceField {
  readonly key: string;
  readonly label: string;
  readonly placeholder?: string;
  readonly description?: string;
  readonly isOptional?: boolean;
  /** How it is typed. Secrets and files are stored outside of the configuration. */
  readonly input?: "secret" | "file";
  /** The choices, with their labels. */
  readonly choices?: readonly (readonly [value: string, label: string])[];
  /** Whether it applies to what was typed so far. */
  readonly isShown?: (fields: Place["fields"]) => boolean;
}

export const placeKinds: readonly { readonly value: PlaceKind; readonly label: string }[] = [
  { value: "local", label: "Folder or disk" },
  { value: "s3", label: "S3 bucket" },
  { value: "sftp", label: "SFTP server" },
  { value: "google-drive", label: "Google Drive" },
  { value: "rclone", label: "Other cloud" },
];

/** The places in which a backup can be found. */
export const backupKinds: typeof placeKinds = [...placeKinds, { value: "rest", label: "restic server" }];

const isOther = ({ provider }: Place["fields"]): boolean => provider === "other";

/** The fields of each kind of place, except for directories of the machine. */
export const placeFields: Readonly<Record<Exclude<PlaceKind, "local">, readonly PlaceField[]>> = {
  s3: [
    { key: "provider", label: "Provider", choices: [["aws", "Amazon Web Services"], ["scaleway", "Scaleway"], ["backblaze", "Backblaze B2"], ["other", "Other"]] },
    { key: "region", label: "Region", placeholder: "eu-central-1", isShown: (fields) => !isOther(fields) },
    { key: "endpoint", label: "Address of the server", placeholder: "https://s3.example.org", isShown: isOther },
    { key: "region", label: "Region", isOptional: true, isShown: isOther },
    { key: "bucket", label: "Bucket", placeholder: "my-backups" },
    { key: "prefix", label: "Folder in the bucket", isOptional: true },
    { key: "access-key", label: "Access key", input: "secret" },
    { key: "secret-key", label: "Secret key", input: "secret" },
  ],
  sftp: [
    { key: "host", label: "Server", placeholder: "nas.example.org" },
    { key: "port", label: "Port", placeholder: "22", isOptional: true },
    { key: "user", label: "User name" },
    { key: "path", label: "Directory on the server", placeholder: "/backups" },
    { key: "identity", label: "Private SSH key", input: "file", description: "The file whose public key the server knows, such as ~/.ssh/id_ed25519." },
  ],
  "google-drive": [
    { key: "client", label: "OAuth client file", input: "file", description: "From the Google Cloud console, APIs & Services, Credentials. You sign in to Google after saving." },
    { key: "root", label: "Folder in the Drive", isOptional: true },
  ],
  rclone: [{ key: "remote", label: "Remote and folder", placeholder: "onedrive:backups", description: "Dropbox, OneDrive, Nextcloud and many others, through rclone. Set up the remote on this machine first, with the command: rclone config" }],
  rest: [
    { key: "endpoint", label: "Address of the repository", placeholder: "https://nas.example.org:8000/laptop" },
    { key: "user", label: "User name", isOptional: true },
    { key: "http-password", label: "Password of the user", input: "secret", isShown: ({ user = "" }) => user.trim() !== "" },
  ],
};

/** Whether a place can have a repository in restic's format. */
export const holdsRepository = ({ kind }: Place): boolean => kind !== "google-drive";

export const emptyPlace: Place = { kind: "local", fields: {} };

/** A place of another kind, with the first of all choices. */
export function placeOfKind(kind: PlaceKind): Place {
  const fields = kind === "local" ? [] : placeFields[kind];
  return { kind, fields: Object.fromEntries(fields.flatMap(({ key, choices }) => (choices?.[0] === undefined ? [] : [[key, choices[0][0]]]))) };
}

/** The fields that apply to a place. */
export function shownFields({ kind, fields }: Place): readonly PlaceField[] {
  return kind === "local" ? [] : placeFields[kind].filter(({ isShown }) => isShown?.(fields) ?? true);
}

/** What is missing or wrong, by field. */
export function fieldErrors(place: Place): Readonly<Record<string, string>> {
  const missing = shownFields(place).filter(({ key, isOptional }) => isOptional !== true && (place.fields[key] ?? "").trim() === "");
  const { endpoint, port } = typedFields(place);
  return {
    ...(endpoint !== undefined && !/^https?:\/\/\S+$/.test(endpoint) && { endpoint: "Begin the address with https:// or http://" }),
    ...(port !== undefined && !isPort(port) && { port: "Enter a port, such as 22" }),
    ...Object.fromEntries(missing.map(({ key, label, input }) => [key, input === "file" ? "Choose a file" : `Enter the ${label.charAt(0).toLowerCase()}${label.slice(1)}`])),
  };
}

export const isPort = (text: string): boolean => /^[1-9]\d{0,4}$/.test(text) && Number(text) < 65_536;

/** The fields that were typed or chosen, as a recovery sheet has them. */
export function typedFields(place: Place): Readonly<Record<string, string>> {
  const keys = place.kind === "local" ? ["path"] : shownFields(place).flatMap(({ key, input }) => (input === "file" ? [] : [key]));
  const fields = keys.map((key) => [key, (place.fields[key] ?? "").trim()] as const);
  return Object.fromEntries(fields.filter(([key, value]) => value !== "" && !(key === "provider" && value === "other")));
}

/** The place with the fields of a recovery sheet; undefined if the guide has no such kind. */
export function placeOfFields({ kind, ...fields }: Readonly<Record<string, string>>): Place | undefined {
  const known = backupKinds.find(({ value }) => value === kind)?.value;
  if (known === undefined) return undefined;
  return { kind: known, fields: { ...placeOfKind(known).fields, ...fields, ...(known === "s3" && "endpoint" in fields && { provider: "other" }) } };
}

/** The fields as the configuration has them, once the secrets have been saved. */
export async function storeOf(place: Place, save: (name: string, text: string) => Promise<string>): Promise<{ kind: string; fields: Record<string, string> }> {
  const fields = { ...typedFields(place) };
  for (const { key, input } of shownFields(place)) {
    if (input === undefined) continue;
    const saved = await save(`${place.kind}-${key}`, (place.fields[key] ?? "").trim());
    // This field takes the path of a file, and no other reference.
    fields[key] = key === "identity" ? saved.replace(/^file:/, "") : saved;
  }
  if (place.kind === "sftp") fields["host-key"] = "new";
  return { kind: place.kind, fields };
}
