import { beforeAll, describe, expect, inject, it } from "vitest";
import type { Scheme, Screen } from "./support/Dashboard";
import { dashboardPerFile } from "./support/dashboards";
import { isLong } from "./support/lanes";

const pages: readonly (readonly [path: string, heading: string, sign: string])[] = [
  ["/", "Overview", "Last 30 days"],
  ["/jobs", "Jobs", "mirror"],
  ["/jobs/mirror", "mirror", "Run history"],
  ["/runs", "Runs", "nightly"],
  ["/files", "Files", "datasets"],
  ["/files/second?path=datasets%2Flabels.csv", "labels.csv", "Keep both"],
  ["/timeline", "Timeline", "Go back to this snapshot"],
  ["/space", "Space", "datasets/"],
  ["/stores", "Stores", "archive"],
  ["/findings", "Findings", "notebooks/analysis.ipynb"],
  ["/events", "Events", "DAEMON_STARTED"],
  ["/logs", "Logs", "started"],
  ["/reports", "Reports", "All reports"],
  ["/notifications", "Notifications", "desk"],
  ["/settings", "Settings", "stores.lab.path"],
  ["/settings?show=file", "Settings", "Valid"],
  ["/settings/jobs/nightly", "Edit nightly", "Changes to the configuration"],
  ["/start", "New backup", "Which data, and where to?"],
  ["/recover", "Restore a backup", "Where is your backup?"],
  ["/accounts", "Accounts", "grace"],
  ["/audit", "Audit log", "ada"],
  ["/api", "API", "/api/v1/status"],
  ["/nowhere", "Page not found", "Go to overview"],
];

// Each changes one thing.
const allLooks = [
  ["light", "wide"],
  ["dark", "wide"],
  ["dark", "narrow"],
  ["light", "narrow"],
] as const satisfies readonly (readonly [Scheme, Screen])[];
const looks = allLooks.filter(([scheme, screen]) => isLong || isChecked(scheme, screen));

const dashboard = dashboardPerFile();

describe.each(pages)("%s [D6]", (path, heading, sign) => {
  beforeAll(() => dashboard().open(path));

  it.each(looks)("shows its content in %s colours on a %s screen", async (scheme, screen) => {
    const { page, browserErrors } = dashboard();
    await dashboard().show(scheme, screen);
    await page.getByText(sign).locator("visible=true").first().waitFor();
    expect(await page.locator("h1").innerText()).toBe(heading);
    await dashboard().screenshot(`${screenshotName(path)}-${scheme}-${screen}`);
    expect(await dashboard().overflows()).toBe(false);
    if (isChecked(scheme, screen) && (isLong || scheme === "light")) expect(await dashboard().accessibilityViolations()).toEqual([]);
    expect(browserErrors).toEqual([]);
  });
});

it("a run that a guard refused shows its planned changes [N1]", async () => {
  const { page, browserErrors } = dashboard();
  await dashboard().show("light", "wide");
  await dashboard().open("/runs?state=refused");
  await page.locator("tbody a").first().click();
  await page.getByRole("heading", { name: "Needs approval" }).waitFor();
  await page.getByText("uploads/cohort-7.csv").waitFor();
  await dashboard().screenshot("run-refused-light-wide");
  expect(await dashboard().accessibilityViolations()).toEqual([]);
  expect(browserErrors).toEqual([]);
});

it("the content policy allows no other host [D13]", async () => {
  const answer = await fetch(inject("holdfast").url);
  const policy = answer.headers.get("content-security-policy") ?? "";
  expect(policy).toContain("default-src 'none'");
  expect(policy).not.toContain("unsafe");
});

// Contrast depends on the scheme, order on the width: two combinations cover all four.
function isChecked(scheme: Scheme, screen: Screen): boolean {
  return (scheme === "light") === (screen === "wide");
}

function screenshotName(path: string): string {
  const name = path.replace(/\?.*=/, "-").replaceAll(/[^a-z0-9]+/gi, "-");
  return name === "-" ? "overview" : name.replace(/^-|-$/g, "");
}
