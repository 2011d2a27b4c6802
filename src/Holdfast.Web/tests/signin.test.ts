import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestDaemon, until } from "./support/TestDaemon";
import { password } from "./support/sampleDaemon";
import { dashboardPerTest } from "./support/dashboards";

const openDashboard = dashboardPerTest();
let daemon: TestDaemon;

beforeAll(async () => {
  daemon = await TestDaemon.createWithoutConfiguration();
  daemon.write("lab/one.txt", "one");
  await daemon.start();
});

afterAll(() => daemon.dispose());

it("the first visit leads from the first account to the first backup [D6]", async () => {
  const dashboard = await openDashboard({ as: "nobody", url: daemon.url, scheme: "light" });
  const { page } = dashboard;
  await dashboard.open("/");
  await page.getByRole("heading", { name: "Welcome to Holdfast" }).waitFor();
  await dashboard.screenshot("first-run-light-wide");
  expect(await dashboard.accessibilityViolations()).toEqual([]);
  await dashboard.open(`/setup#${daemon.setupCode()}`);
  await page.reload();
  expect(await page.getByLabel("Setup code").inputValue()).toBe(daemon.setupCode());
  await page.getByLabel("Name").fill("ada");
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.getByLabel("Confirm password", { exact: true }).fill(password);
  await page.getByRole("button", { name: "Create account" }).click();

  await page.getByRole("link", { name: "Start a backup" }).click();
  await page.getByRole("heading", { name: "New backup" }).waitFor();
  await page.getByRole("button", { name: "Continue" }).click();
  await page.getByText("Enter the directory for the copies").waitFor();
  await page.getByLabel("Folder", { exact: true }).fill(daemon.directory);
  await page.getByRole("button", { name: "Browse: Folder" }).click();
  const directories = page.getByRole("dialog", { name: "Folder: choose a directory" });
  await directories.getByRole("button", { name: "lab" }).click();
  await directories.getByText(join(daemon.directory, "lab")).waitFor();
  await directories.getByText("No directories in here.").waitFor();
  await dashboard.screenshot("start-directories-light-wide");
  expect(await dashboard.accessibilityViolations()).toEqual([]);
  await directories.getByRole("button", { name: "Choose this directory" }).click();
  await page.getByLabel("Directory for the copies", { exact: true }).fill(join(daemon.directory, "copies"));
  await page.getByRole("button", { name: "Continue" }).click();
  await page.getByText("Directory not found on this machine").waitFor();
  await page.getByLabel("Create this directory").check();
  await page.getByRole("button", { name: "Continue" }).click();

  await page.getByText("Runs every day at 02:00.").waitFor();
  await page.getByLabel("Send an email when something fails").check();
  await page.getByRole("button", { name: "Preview" }).click();
  await page.getByText("Enter an email address").waitFor();
  await dashboard.show("dark", "narrow");
  await dashboard.screenshot("start-schedule-dark-narrow");
  expect(await dashboard.accessibilityViolations()).toEqual([]);
  expect(await dashboard.overflows()).toBe(false);
  await page.getByLabel("Send an email when something fails").uncheck();
  await page.getByRole("button", { name: "Preview" }).click();

  await page.getByText("1 file, 3 B").waitFor();
  await page.getByText("Configuration (YAML)").click();
  await page.getByText(/kind: backup/).waitFor();
  await dashboard.screenshot("start-preview-dark-narrow");
  expect(await dashboard.accessibilityViolations()).toEqual([]);
  await page.getByRole("button", { name: "Save and start" }).click();
  await page.getByRole("table", { name: "Runs" }).getByText("Succeeded").first().waitFor();
  await page.getByText("every day at 02:00").waitFor();
  expect(readFileSync(join(daemon.directory, "copies/one.txt"), "utf8")).toBe("one");
  expect(dashboard.browserErrors).toEqual([]);
});

it("deleted files come back with a few clicks, and everything is paused until Monday [D5]", async () => {
  const dashboard = await openDashboard({ as: "nobody", url: daemon.url, scheme: "light" });
  const { page } = dashboard;
  const names = Array.from({ length: 10 }, (_, at) => `letter-${at}.txt`);
  for (const name of names) daemon.write(`lab/${name}`, name);
  daemon.run("run", "backup-lab");
  for (const name of names) daemon.remove(`lab/${name}`);
  daemon.run("run", "backup-lab");
  await dashboard.open("/files");
  await page.getByLabel("Name").fill("ada");
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.keyboard.press("Enter");
  await page.getByRole("link", { name: "Deleted files" }).click();
  await page.getByLabel("All 10 deleted files").check();
  await dashboard.screenshot("files-deleted-light-wide");
  expect(await dashboard.accessibilityViolations()).toEqual([]);
  await page.getByRole("button", { name: "Restore 10 files" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Restore", exact: true }).click();
  await until(() => names.every((name) => existsSync(join(daemon.directory, "lab", name))), () => "the files to come back");
  await dashboard.open("/files?state=deleted");
  await page.getByText("No deleted files").waitFor();

  await dashboard.open("/");
  await page.getByRole("button", { name: "Pause all" }).click();
  await dashboard.screenshot("pause-light-wide");
  await page.getByRole("menuitem", { name: "Until Monday, 8:00" }).click();
  await page.getByText("Paused", { exact: true }).first().waitFor();
  await page.getByRole("button", { name: "Resume all" }).click();
  expect(dashboard.browserErrors).toEqual([]);
});

it("a wrong key of a bucket is told before anything is saved [D6]", async () => {
  const server = createServer((_, answer) => answer.writeHead(403, { "Content-Type": "application/xml" }).end("<Error><Code>InvalidAccessKeyId</Code><Message>unknown key</Message></Error>"));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const dashboard = await openDashboard({ as: "nobody", url: daemon.url, scheme: "light" });
  const { page } = dashboard;
  await dashboard.open("/start");
  await page.getByLabel("Name").fill("ada");
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.keyboard.press("Enter");
  await page.getByLabel("Folder", { exact: true }).fill(join(daemon.directory, "lab"));
  await page.getByRole("group", { name: "Your copies" }).getByText("S3 bucket").click();
  await page.getByLabel("Provider").selectOption("other");
  await page.getByLabel("Address of the server").fill(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  await page.getByLabel("Bucket", { exact: true }).fill("copies");
  await page.getByLabel("Access key", { exact: true }).fill("AK");
  await page.getByLabel("Secret key", { exact: true }).fill("very secret");
  await dashboard.screenshot("start-bucket-light-wide");
  expect(await dashboard.accessibilityViolations()).toEqual([]);
  await page.getByRole("button", { name: "Continue" }).click();
  await page.getByRole("button", { name: "Preview" }).click();
  await page.getByText("Connection failed").waitFor();
  await dashboard.screenshot("start-bucket-refused-light-wide");
  expect(await page.getByRole("button", { name: "Save and start" }).isDisabled()).toBe(true);
  expect(readFileSync(join(daemon.directory, "holdfast.yaml"), "utf8")).not.toContain("s3");
  server.close();
});

it("a wrong password is an error, the right one opens the requested page [D6]", async () => {
  const dashboard = await openDashboard({ as: "nobody", url: daemon.url, scheme: "dark", screen: "narrow" });
  const { page } = dashboard;
  await dashboard.open("/jobs");
  await page.getByRole("heading", { name: "Sign in" }).waitFor();
  await dashboard.screenshot("sign-in-dark-narrow");
  expect(await dashboard.accessibilityViolations()).toEqual([]);
  await page.getByLabel("Name").fill("ada");
  await page.getByLabel("Password", { exact: true }).fill("not the password");
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByText("Wrong name or password.").waitFor();
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("heading", { name: "Jobs" }).first().waitFor();
});

it("after signing out, every page asks to sign in", async () => {
  const dashboard = await openDashboard({ as: "nobody", url: daemon.url });
  const { page } = dashboard;
  await dashboard.open("/");
  await page.getByLabel("Name").fill("ada");
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Account ada admin" }).click();
  await page.getByRole("menuitem", { name: "Sign out" }).click();
  await page.getByRole("heading", { name: "Sign in" }).waitFor();
  await dashboard.open("/settings");
  await page.getByRole("heading", { name: "Sign in" }).waitFor();
});

it("a lost connection is shown, and the page reconnects [D6]", async () => {
  const dashboard = await openDashboard({ as: "nobody", url: daemon.url });
  const { page } = dashboard;
  await dashboard.open("/");
  await page.getByLabel("Name").fill("ada");
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "Overview" }).waitFor();
  await page.getByText("Copies of your data").waitFor();
  await daemon.stop();
  await page.getByText("Holdfast is not responding.").waitFor();
  await dashboard.screenshot("connection-lost-light-wide");
  expect(await page.getByRole("heading", { name: "Overview" }).isVisible()).toBe(true);
  await daemon.start();
  await page.getByText("Holdfast is not responding.").waitFor({ state: "detached" });
  await page.getByRole("region", { name: "Status" }).waitFor();
});
