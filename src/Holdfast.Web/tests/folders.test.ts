import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { dashboardPerTest } from "./support/dashboards";
import { isLong } from "./support/lanes";
import { hasEmulators, startEmulator, type Emulator } from "./support/emulators";
import { password } from "./support/sampleDaemon";
import { hasSshServer, SshServer } from "./support/SshServer";
import { TestDaemon, until } from "./support/TestDaemon";

// The page is the same for all kinds; Drive also needs a sign-in.
const kinds = isLong ? ["disk", "s3", "drive", "sftp"] : ["drive"];

const openDashboard = dashboardPerTest();
let daemon: TestDaemon;
let cookie: string;
let bucket: Emulator<{ readonly address: string }>;
let drive: Emulator<{ readonly address: string; readonly client: unknown }>;
let server: SshServer | undefined;

beforeAll(async () => {
  if (!hasEmulators) return;
  [bucket, drive] = await Promise.all([startEmulator<{ address: string }>("s3"), startEmulator<{ address: string; client: unknown }>("drive")]);
  const lines = (make: (kind: string) => string): string => kinds.map(make).join("\n");
  daemon = await TestDaemon.create(`stores:
  photos: { kind: local, path: photos }
  disk: { kind: local, path: disk }
  s3: { kind: s3, bucket: photos, endpoint: "${bucket.facts.address}", path-style: true, access-key: AKTEST, secret-key: SKTESTSECRET }
  drive: { kind: google-drive, client: file:client.json, endpoint: "${drive.facts.address}" }
  sftp: { kind: sftp, host: nas, path: SERVER/files, ssh-config: SERVER/ssh_config, host-key: new }
${lines((kind) => `  ${kind}-one: { kind: local, path: ${kind}-one }\n  ${kind}-two: { kind: local, path: ${kind}-two }`)}
jobs:
${lines((kind) => `  fill-${kind}: { kind: copy, from: photos, to: [${kind}], watch: off }`)}
${lines((kind) => `  ${kind}-first: { kind: copy, from: ${kind}, to: [${kind}-one], watch: off }\n  ${kind}-second: { kind: copy, from: ${kind}, to: [${kind}-two], watch: off }`)}
`);
  const config = join(daemon.directory, "holdfast.yaml");
  writeFileSync(config, readFileSync(config, "utf8").replaceAll("SERVER", join(daemon.directory, "ssh")));
  for (const folder of ["disk", "ssh/files", ...kinds.flatMap((kind) => [`${kind}-one`, `${kind}-two`])]) mkdirSync(join(daemon.directory, folder), { recursive: true });
  for (const file of ["2025/summer/a.jpg", "2025/winter/b.jpg", "2026/c.jpg"]) daemon.write(`photos/${file}`, file);
  daemon.write("client.json", JSON.stringify(drive.facts.client), 0o600);
  await daemon.start();
  // The daemon has its port by now, so the server gets another one.
  if (hasSshServer) server = await SshServer.start(join(daemon.directory, "ssh"));
  cookie = await daemon.setUp("ada", password);
});

afterAll(async () => {
  if (!hasEmulators) return;
  await daemon.dispose();
  server?.stop();
  bucket.stop();
  drive.stop();
});

async function run(job: string): Promise<void> {
  await daemon.ask(cookie, "POST", `jobs/${job}/run`);
  await until(async () => {
    const { status } = (await (await daemon.ask(cookie, "GET", `jobs/${job}`)).json()) as { status: { state: string; last_result?: string } };
    return status.state !== "running" && status.last_result === "succeeded";
  }, () => `${job} to succeed`);
}

it.skipIf(!hasEmulators).each(kinds)("folders of a store of kind %s are ticked in a tree, for each destination [D14]", async (kind) => {
  if (kind === "sftp" && !hasSshServer) return;
  const dashboard = await openDashboard({ as: "nobody", url: daemon.url });
  const { page } = dashboard;
  await dashboard.open("/stores");
  await page.getByLabel("Name").fill("ada");
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.keyboard.press("Enter");
  if (kind === "drive") {
    await page.getByRole("button", { name: "Connect drive" }).click();
    const link = page.getByRole("link", { name: "Open the sign-in page" });
    const [account] = await Promise.all([page.context().waitForEvent("page"), link.click()]);
    await account.getByText("connected to drive").waitFor();
    await account.close();
  }
  await page.getByRole("heading", { name: "Stores" }).waitFor();
  await run(`fill-${kind}`);

  await dashboard.open(`/stores/${kind}/folders`);
  await page.getByRole("button", { name: "2025" }).click();
  await page.getByRole("checkbox", { name: `${kind}-one: winter` }).uncheck();
  await page.getByRole("checkbox", { name: `${kind}-two: 2025` }).uncheck();
  await dashboard.screenshot(`folders-${kind}-light-wide`);
  expect(await dashboard.accessibilityViolations()).toEqual([]);
  await dashboard.show("dark", "narrow");
  await dashboard.screenshot(`folders-${kind}-dark-narrow`);
  expect(await dashboard.overflows()).toBe(false);
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("Saved. The change is in effect.").waitFor();

  await run(`${kind}-first`);
  await run(`${kind}-second`);
  const copied = (store: string): string[] =>
    readdirSync(join(daemon.directory, store), { recursive: true, encoding: "utf8" })
      .filter((name) => name.endsWith(".jpg"))
      .toSorted();
  expect(copied(`${kind}-one`)).toEqual(["2025/summer/a.jpg", "2026/c.jpg"]);
  expect(copied(`${kind}-two`)).toEqual(["2026/c.jpg"]);
  expect(dashboard.browserErrors).toEqual([]);
});
