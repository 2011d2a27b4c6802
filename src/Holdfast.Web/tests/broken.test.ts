import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { dashboardPerFile } from "./support/dashboards";
import { isLong } from "./support/lanes";

const paths = ["/", "/jobs", "/jobs/mirror", "/runs", "/runs/20260101-000000-0000", "/files", "/files/second?path=a", "/timeline", "/stores", "/findings", "/events", "/logs", "/reports", "/settings", "/settings?show=file", "/settings/jobs/mirror", "/accounts", "/audit", "/api"];

const answers = [
  [403, "Access denied"],
  [404, "Not found"],
  [500, "Could not load data"],
] as const;

const dashboard = dashboardPerFile();

describe.each(answers)("when the API answers %i", (status, text) => {
  // The first page is loaded, the others are reached from it. One answer that came through between two tests would be shown on the next page.
  beforeAll(async () => {
    await dashboard().open("/nowhere");
    await dashboard().page.route(/\/api\/(?!v1\/session|health)/, (route) => route.fulfill({ status, contentType: "application/problem+json", body: JSON.stringify({ title: "No", status, detail: "" }) }));
  });
  afterAll(() => dashboard().page.unrouteAll({ behavior: "ignoreErrors" }));

  // All pages show errors with the same component: one status is enough for most of them.
  it.each(isLong || status === 500 ? paths : paths.slice(0, 2))("%s shows the error, and keeps the navigation", async (path) => {
    const { page, browserErrors } = dashboard();
    await dashboard().follow(path);
    await page.getByText(text).first().waitFor();
    expect(await page.getByRole("navigation", { name: "Pages" }).isVisible()).toBe(true);
    expect(browserErrors).toEqual([]);
  });
});

it("an invalid response shows an error, not a broken page", async () => {
  const { page } = dashboard();
  await page.route(/\/api\/v1\/status/, (route) => route.fulfill({ status: 200, contentType: "application/json", body: "{" }));
  await dashboard().open("/");
  await page.getByText("Could not load data").waitFor();
});
