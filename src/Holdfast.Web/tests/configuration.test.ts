import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, inject, it } from "vitest";
import { TestDaemon, until } from "./support/TestDaemon";
import { dashboardPerFile, dashboardPerTest } from "./support/dashboards";
import { password } from "./support/sampleDaemon";

// For so many milliseconds after CodeMirror has opened a list of completions, Enter still begins a new line.
const interactionDelay = 75;

const dashboard = dashboardPerFile();
const openDashboard = dashboardPerTest();
const configuration = (): string => readFileSync(join(inject("holdfast").directory, "holdfast.yaml"), "utf8");

it("a schedule is changed with a form, and in effect without a restart [D6]", async () => {
  const { page, browserErrors } = dashboard();
  const before = configuration();
  await dashboard().open("/jobs/nightly");
  await page.getByRole("button", { name: "Edit nightly" }).click();
  await page.getByLabel("Time").fill("");
  await page.getByText("Enter the time, and at least one day").waitFor();
  await page.getByLabel("Run", { exact: true }).selectOption("cron");
  await page.getByLabel("Cron expression").fill("0 5 * * *");
  await page.getByLabel("Run", { exact: true }).selectOption("daily");
  await page.getByLabel("Time").fill("04:15");
  await page.getByText("Runs every day at 04:15.").waitFor();
  const changes = page.getByRole("list", { name: "Changed lines" });
  await changes.locator("ins", { hasText: '"15 4 * * *"' }).waitFor();
  expect([await changes.locator("ins").count(), await changes.locator("del").count()]).toEqual([1, 1]);
  await dashboard().screenshot("job-edit-light-wide");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("Saved. The change is in effect.").waitFor();
  await page.getByRole("heading", { name: "nightly", level: 1 }).waitFor();
  await page.getByText("every day at 04:15").waitFor();
  // Nothing else of the file is changed.
  expect(configuration()).toBe(before.replace(/"30 \d+ \* \* \*"/, '"15 4 * * *"'));
  expect(browserErrors).toEqual([]);
});

it("a store is added and removed; one in use says which jobs use it [D6]", async () => {
  const { page, browserErrors } = dashboard();
  await dashboard().open("/stores");
  await page.getByRole("button", { name: "New store" }).click();
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("This field is required").waitFor();
  await page.waitForFunction(() => document.activeElement?.getAttribute("aria-invalid") === "true");
  expect(await dashboard().accessibilityViolations()).toEqual([]);
  await page.getByLabel("Name", { exact: true }).fill("lab");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByLabel("Name", { exact: true }).and(page.locator(":focus")).waitFor();
  await page.getByLabel("Name", { exact: true }).fill("spare");
  await page.getByLabel("Path", { exact: true }).fill("heap");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("region", { name: "spare" }).waitFor();
  await page.getByRole("button", { name: "Edit spare" }).click();
  await page.getByRole("button", { name: "Remove" }).click();
  await page.getByRole("dialog", { name: "Remove store spare?" }).getByRole("button", { name: "Remove" }).click();
  await page.getByRole("region", { name: "archive" }).waitFor();
  expect(await page.getByRole("region", { name: "spare" }).count()).toBe(0);
  await page.getByRole("button", { name: "Edit lab" }).click();
  await page.getByRole("button", { name: "Remove" }).click();
  const question = page.getByRole("dialog", { name: "Remove store lab?" });
  await question.getByRole("link", { name: "nightly" }).waitFor();
  expect(await question.getByRole("button", { name: "Remove" }).isDisabled()).toBe(true);
  await dashboard().screenshot("store-remove-light-wide");
  expect(browserErrors).toEqual([]);
});

it("the editor completes fields, and names of stores [D6]", async () => {
  const { page, browserErrors } = dashboard();
  await dashboard().open("/settings?show=file");
  const editor = page.getByRole("textbox", { name: "Configuration file (YAML)" });
  // The editor has this attribute when the schema has arrived.
  await editor.and(page.locator("[aria-autocomplete]")).press("Control+End");
  await page.keyboard.type("time");
  await page.getByRole("option", { name: "timezone" }).waitFor();
  const opened = Date.now();
  await page.getByText("Time zone of cron expressions").waitFor();
  await dashboard().screenshot("settings-completion-light-wide");
  await until(() => Date.now() > opened + interactionDelay, () => "the list to accept keys");
  await page.keyboard.press("Enter");
  await editor.getByText("timezone: ").waitFor();
  expect(browserErrors).toEqual([]);
});

it("where the file cannot be written, a change becomes a proposal [D6]", async () => {
  const daemon = await TestDaemon.create('stores:\n  lab: { kind: local, path: lab }\njobs:\n  permissions: { kind: permissions, store: lab, files: "664", every: 5m }\n');
  try {
    daemon.write("lab/one.txt", "one");
    daemon.lockConfiguration();
    await daemon.start();
    await daemon.setUp("ada", password);
    const own = await openDashboard({ as: "nobody", url: daemon.url });
    const { page } = own;
    await own.open("/settings/jobs/permissions");
    await page.getByLabel("Name").fill("ada");
    await page.getByLabel("Password", { exact: true }).fill(password);
    await page.keyboard.press("Enter");
    await page.getByLabel("Every", { exact: true }).fill("7");
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByRole("heading", { name: "Jobs", level: 1 }).waitFor();
    const proposal = page.getByRole("region", { name: "Proposed configuration" });
    await proposal.getByText("sudo holdfast config apply").waitFor();
    await proposal.getByRole("button", { name: "Copy" }).waitFor();
    await own.screenshot("proposal-light-wide");
    expect(await own.accessibilityViolations()).toEqual([]);
    // The next change starts from the proposal.
    await own.open("/settings/jobs/permissions");
    expect(await page.getByLabel("Every", { exact: true }).inputValue()).toBe("7");
    expect(own.browserErrors).toEqual([]);
  } finally {
    await daemon.dispose();
  }
});
