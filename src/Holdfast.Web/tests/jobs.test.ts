import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, inject, it, onTestFinished } from "vitest";
import type { Run } from "../src/api/model";
import type { Dashboard } from "./support/Dashboard";
import { dashboardPerFile } from "./support/dashboards";
import { until } from "./support/TestDaemon";

const dashboard = dashboardPerFile();

it("a job is started, and its run is in the history [D5]", async () => {
  const { page, browserErrors } = await open("/jobs/permissions");
  const runs = page.getByRole("table", { name: "Runs" }).locator("tbody tr");
  await runs.first().waitFor();
  const before = await runs.count();
  const answer = page.waitForResponse((response) => response.request().method() === "POST" && response.url().endsWith("/jobs/permissions/run"));
  await page.getByRole("button", { name: "Run now permissions" }).click();
  await page.getByText("permissions: run started.").waitFor();
  // A run that waits for its store has no number yet.
  const { run, state } = (await (await answer).json()) as { run?: string; state: string };
  const isThere = async (): Promise<boolean> => (run === undefined ? (await runs.count()) > before : (await page.locator(`a[href$="/runs/${run}"]`).count()) > 0);
  await until(isThere, () => `run ${run ?? "without a number"} (${state}) in the history`);
  await runs.first().getByText("Succeeded").waitFor();
  expect(browserErrors).toEqual([]);
});

it("a run that ended before the page received events is in the history [D5]", async () => {
  const { page } = dashboard();
  let connect = (): void => undefined;
  const connected = new Promise<void>((resolve) => (connect = resolve));
  await page.route("**/events/stream", async (route) => {
    await connected;
    await route.continue();
  });
  await open("/jobs/permissions");
  const run = await endedRunOf("permissions");
  connect();
  await page.getByRole("table", { name: "Runs" }).locator(`a[href$="/runs/${run}"]`).waitFor();
  await page.unrouteAll();
});

it("a job that waits for a disk can be run [D5]", async () => {
  const { page } = await open("/jobs/to-usb");
  await page.getByText("Waiting", { exact: true }).waitFor();
  await page.getByRole("button", { name: "Run now to-usb" }).waitFor();
  await dashboard().screenshot("job-away-light-wide");
});

it("a job that has never run is not shown as healthy [D5]", async () => {
  const { page } = await open("/jobs/check");
  await page.getByText("Never run", { exact: true }).waitFor();
  expect(await page.getByText("Healthy", { exact: true }).count()).toBe(0);
  await dashboard().screenshot("job-never-ran-light-wide");
});

describe("the page of a job", () => {
  beforeAll(() => dashboard().open("/jobs/mirror"));

  it("the destinations of a job are shown with what is pending [D4]", async () => {
    const { page } = dashboard();
    const copies = page.getByRole("table", { name: "Destinations" }).locator("tbody tr");
    await copies.first().waitFor();
    expect(await copies.count()).toBe(1);
    await copies.getByRole("cell", { name: "0", exact: true }).waitFor();
  });

  it("a job is paused and resumed [D5]", async () => {
    const { page } = dashboard();
    await page.getByRole("button", { name: "Pause mirror" }).click();
    await page.getByText("Paused", { exact: true }).waitFor();
    await page.getByRole("button", { name: "Resume mirror" }).click();
    await page.getByText("Paused", { exact: true }).waitFor({ state: "detached" });
  });

  it("a job is paused for an hour [D5]", async () => {
    const { page } = dashboard();
    await page.getByRole("button", { name: "Pause until" }).click();
    await page.getByRole("menuitem", { name: "For 1 hour" }).click();
    await page.getByText("Paused until", { exact: true }).waitFor();
    await dashboard().screenshot("job-paused-light-wide");
    await page.getByRole("button", { name: "Resume mirror" }).click();
    await page.getByText("Paused until", { exact: true }).waitFor({ state: "detached" });
  });

  it("a job is stopped after confirmation, and started again [D5]", async () => {
    const { page } = dashboard();
    await page.getByRole("button", { name: "Stop mirror" }).click();
    const question = page.getByRole("dialog", { name: "Stop mirror?" });
    await question.getByRole("button", { name: "Cancel" }).click();
    await question.waitFor({ state: "detached" });
    await page.getByRole("button", { name: "Stop mirror" }).click();
    await question.getByRole("button", { name: "Stop", exact: true }).click();
    await page.getByText("Stopped", { exact: true }).waitFor();
    await page.getByRole("button", { name: "Start mirror" }).click();
    await page.getByText("Stopped", { exact: true }).waitFor({ state: "detached" });
  });
});

it("a plan is shown before files are changed [N1]", async () => {
  const { page } = await open("/jobs/to-usb");
  // A removable store is connected only if it is on another file system than the source.
  const disk = mkdtempSync("/dev/shm/holdfast-");
  onTestFinished(() => rmSync(disk, { recursive: true }));
  symlinkSync(disk, join(inject("holdfast").directory, "usb"));
  await page.getByRole("button", { name: "Plan to-usb" }).click();
  await page.getByRole("heading", { name: "Plan of to-usb" }).waitFor();
  await page.getByText("datasets/labels.csv").waitFor();
  await page.getByText("Planned changes").waitFor();
  await page.getByRole("region", { name: "Estimate" }).getByText("no comparable earlier run").waitFor();
  await dashboard().screenshot("run-planned-light-wide");
  await page.getByText("images-001.bin").first().waitFor();
  await page.getByLabel("Name").fill("labels");
  await page.getByText("images-001.bin").first().waitFor({ state: "detached" });
  await page.getByText("datasets/labels.csv").waitFor();
});

describe("a plan has an estimate of time and costs [N14]", () => {
  const requests = { puts: 2007, gets: 3, deletes: 1, calls: 0 };
  const stores = [
    { store: "lab", kind: "local", bytes_up: 0, bytes_down: 3e9 },
    { store: "aws", kind: "s3", bytes_up: 3e9, bytes_down: 0, requests, cost: 0.010037, monthly_cost: 0.069, currency: "EUR" },
  ];

  beforeAll(async () => {
    const { page } = dashboard();
    await page.route("**/estimate", (route) => route.fulfill({ json: { type: "estimate", run: "r", seconds_least: 190, seconds_most: 300, earlier_runs: 7, stores } }));
    await dashboard().open("/jobs/check");
    await page.getByRole("button", { name: "Plan check" }).click();
  });
  afterAll(async () => {
    await dashboard().page.unrouteAll();
    await dashboard().show("light", "wide");
  });

  it.each([
    ["light", "wide"],
    ["dark", "narrow"],
  ] as const)("in %s colours on a %s screen", async (scheme, screen) => {
    const { page, browserErrors } = dashboard();
    await dashboard().show(scheme, screen);
    const card = page.getByRole("region", { name: "Estimate" });
    await card.getByText("3 min 10 s to 5 min, based on 7 earlier runs").waitFor();
    await card.getByRole("region", { name: "aws" }).getByText("2,007 write or list, 3 read, 1 delete").waitFor();
    await card.getByText("0.01 EUR once, 0.07 EUR per month for added data").waitFor();
    expect(await card.getByRole("heading", { name: "lab" }).count()).toBe(0);
    await dashboard().screenshot(`run-estimate-${scheme}-${screen}`);
    expect(await dashboard().overflows()).toBe(false);
    expect(await dashboard().accessibilityViolations()).toEqual([]);
    expect(browserErrors).toEqual([]);
  });
});

it("a run that a guard refused continues after its approval [N2]", async () => {
  const { page } = await open("/jobs/nightly");
  await page.getByRole("link", { name: "Review" }).click();
  await page.getByText("uploads/cohort-7.csv").waitFor();
  await page.getByRole("button", { name: "Approve…" }).click();
  const question = page.getByRole("dialog", { name: "Approve this run?" });
  expect(await question.getByRole("button", { name: "Approve" }).isDisabled()).toBe(true);
  await question.getByLabel("I have reviewed the planned changes").check();
  await dashboard().screenshot("approve-light-wide");
  await question.getByRole("button", { name: "Approve" }).click();
  await page.getByText("Run approved. It continues now.").waitFor();
  await page.goto(`${inject("holdfast").url}/jobs/nightly`);
  await page.getByRole("table", { name: "Runs" }).getByText("Succeeded").first().waitFor();
  await page.getByRole("table", { name: "Runs" }).locator("tbody a").first().click();
  // How a run ended is logged a moment after it has.
  await until(
    async () => {
      await page.reload();
      await page.getByRole("tab", { name: "Log" }).click();
      await page.getByText(/No log entries|done:/).first().waitFor();
      return (await page.getByRole("list", { name: "Log" }).getByText("done:").count()) > 0;
    },
    () => "the end of the run in its log",
  );
  await dashboard().screenshot("run-log-light-wide");
});

it("a run is undone after a preview [L13]", async () => {
  const { page } = await open("/runs?job=nightly&state=succeeded");
  await page.locator("tbody a").first().click();
  await page.getByRole("button", { name: "Undo…" }).click();
  const question = page.getByRole("dialog", { name: "Undo this run of nightly?" });
  await question.getByText("uploads/cohort-7.csv").waitFor();
  await question.getByRole("button", { name: "Restore" }).click();
  await page.getByText("Restore started").waitFor();
});

it("the progress of a run is shown [D6]", async () => {
  // The job reads 2 MB a second: it runs for six seconds.
  const folder = join(inject("holdfast").directory, "bulk");
  mkdirSync(folder, { recursive: true });
  for (let number = 0; number < 24; number++) writeFileSync(join(folder, `${number}.bin`), new Uint8Array(500_000));
  const { page, browserErrors } = await open("/jobs/carry");
  await page.getByRole("button", { name: "Run now carry" }).click();
  const progress = page.getByRole("progressbar");
  await progress.waitFor();
  await page.waitForFunction(() => / of |scanned|done/.test(document.body.innerText));
  await dashboard().screenshot("job-running-light-wide");
  await dashboard().show("dark", "narrow");
  await dashboard().screenshot("job-running-dark-narrow");
  expect(await dashboard().overflows()).toBe(false);
  await page.getByRole("table", { name: "Runs" }).getByText("Succeeded").first().waitFor();
  await progress.waitFor({ state: "detached" });
  expect(browserErrors).toEqual([]);
});

async function open(path: string): Promise<Dashboard> {
  await dashboard().open(path);
  return dashboard();
}

/** Runs a job without the page, and waits until the run has ended. */
async function endedRunOf(job: string): Promise<string> {
  const { url, admin } = inject("holdfast");
  const headers = { Cookie: `session=${admin}` };
  const newest = async (): Promise<Run | undefined> => {
    const answer = await fetch(`${url}/api/v1/runs?job=${job}&limit=1`, { headers });
    return ((await answer.json()) as { items: Run[] }).items[0];
  };
  const before = await newest();
  // The answer has no number if the run waits for its store.
  await fetch(`${url}/api/v1/jobs/${job}/run`, { method: "POST", headers });
  let run = before;
  await until(
    async () => (run = await newest())?.id !== before?.id && run?.state !== "running",
    () => `a run of ${job} to end`,
  );
  return run?.id ?? "";
}
