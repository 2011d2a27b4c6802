import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { dashboardPerTest } from "./support/dashboards";
import { password } from "./support/sampleDaemon";
import { TestDaemon, until } from "./support/TestDaemon";

const openDashboard = dashboardPerTest();
let daemon: TestDaemon;

beforeAll(async () => {
  daemon = await TestDaemon.create(`stores:
  photos: { kind: local, path: photos }
  copy: { kind: local, path: copy }
  drive: { kind: google-drive, client: file:client.json }
jobs:
  save: { kind: backup, from: photos, to: [copy], watch: off }
  cloud: { kind: backup, from: photos, to: [drive], watch: off }
`);
  daemon.write("photos/one.jpg", "one");
  daemon.write("client.json", '{ "installed": { "client_id": "id", "client_secret": "secret" } }', 0o600);
  mkdirSync(join(daemon.directory, "copy"));
  daemon.run("run", "save");
  // As if another disk was mounted there.
  daemon.remove("copy");
  mkdirSync(join(daemon.directory, "copy"));
  await daemon.start();
  await daemon.setUp("ada", password);
});
afterAll(() => daemon.dispose());

it("buttons in messages do what has to be done, and each message is shown once [D6]", async () => {
  const dashboard = await openDashboard({ as: "nobody", url: daemon.url });
  const { page } = dashboard;
  await dashboard.open("/");
  await page.getByLabel("Name").fill("ada");
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Run now save" }).click();
  await page.getByText("is not the store used before").first().waitFor();
  await page.getByText("not signed in").first().waitFor();
  await dashboard.screenshot("messages-light-wide");
  expect(await page.getByText("is not the store used before").count()).toBe(1);
  expect(await page.getByText("not signed in").count()).toBe(1);
  expect(await page.getByText(/holdfast (stores|login|run) /).count()).toBe(0);
  await page.getByRole("button", { name: "Use it from now on copy" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Use it from now on" }).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await page.getByRole("button", { name: "Run now save" }).click();
  const copied = join(daemon.directory, "copy/one.jpg");
  await until(() => {
    try {
      return readFileSync(copied, "utf8") === "one";
    } catch {
      return false;
    }
  }, () => "the copy on the new disk");

  // Everything was deleted by mistake.
  daemon.remove("photos/one.jpg");
  await page.getByRole("button", { name: "Run now save" }).click();
  await page.getByText("Needs approval.").waitFor();
  await dashboard.screenshot("messages-approval-light-wide");
  await page.getByRole("note").getByRole("button", { name: "Restore everything" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Restore", exact: true }).click();
  await until(() => existsSync(join(daemon.directory, "photos/one.jpg")), () => "the file to come back");

  await page.getByRole("button", { name: "Connect drive" }).click();
  await page.getByRole("dialog", { name: "Connect drive" }).waitFor();
  expect(dashboard.browserErrors).toEqual([]);
});
