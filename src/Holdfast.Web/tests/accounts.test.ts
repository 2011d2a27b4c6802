import { expect, it } from "vitest";
import { dashboardPerFile, dashboardPerTest } from "./support/dashboards";

const dashboard = dashboardPerFile();
const openDashboard = dashboardPerTest();

it("an account is added, edited and removed [D6]", async () => {
  const { page } = dashboard();
  await dashboard().open("/accounts");
  await page.getByRole("button", { name: "Add account" }).click();
  const making = page.getByRole("dialog", { name: "Add account" });
  await making.getByLabel("Name").fill("linus");
  await making.getByLabel("Role").selectOption("operator");
  await making.getByLabel("Password", { exact: true }).fill("too short");
  await making.getByText("3 more characters needed").waitFor();
  expect(await making.getByRole("button", { name: "Add" }).isDisabled()).toBe(true);
  await dashboard().screenshot("account-new-light-wide");
  expect(await dashboard().accessibilityViolations()).toEqual([]);
  await making.getByLabel("Password", { exact: true }).fill("a long enough one");
  await making.getByRole("button", { name: "Add" }).click();
  const row = page.getByRole("row", { name: /linus/ });
  await row.getByText("operator").waitFor();
  await page.getByRole("button", { name: "Edit linus" }).click();
  const changing = page.getByRole("dialog", { name: "Edit account linus" });
  await changing.getByLabel("Role").selectOption("viewer");
  await changing.getByRole("button", { name: "Save" }).click();
  await row.getByText("viewer").waitFor();
  await page.getByRole("button", { name: "Remove linus" }).click();
  await page.getByRole("dialog", { name: "Remove account linus?" }).getByRole("button", { name: "Remove" }).click();
  await row.waitFor({ state: "detached" });
});

it("a token is created, shown once, and revoked [D7]", async () => {
  const { page } = dashboard();
  await dashboard().open("/accounts");
  await page.getByRole("button", { name: "Create token" }).click();
  const making = page.getByRole("dialog", { name: "Create token" });
  await making.getByLabel("Name").fill("prometheus");
  await making.getByRole("button", { name: "Create" }).click();
  const shown = page.getByRole("dialog", { name: "Token prometheus" });
  const token = await shown.getByLabel("Token").innerText();
  expect(token.length).toBeGreaterThan(20);
  await shown.getByRole("button", { name: "Done" }).click();
  await page.getByRole("row", { name: /prometheus/ }).waitFor();
  expect(await page.content()).not.toContain(token);
  await page.getByRole("button", { name: "Revoke prometheus" }).click();
  await page.getByRole("dialog", { name: "Revoke token prometheus?" }).getByRole("button", { name: "Revoke" }).click();
  await page.getByRole("row", { name: /prometheus/ }).waitFor({ state: "detached" });
});

it("a viewer sees actions disabled, with the reason", async () => {
  const dashboard = await openDashboard({ as: "viewer" });
  const { page } = dashboard;
  await dashboard.open("/jobs");
  const run = page.getByRole("button", { name: "Run now permissions" });
  expect(await run.getAttribute("aria-disabled")).toBe("true");
  expect(await page.getByRole("button", { name: "New job" }).getAttribute("aria-disabled")).toBe("true");
  await run.hover();
  await page.getByText("Requires the role operator").waitFor();
  await run.click({ force: true });
  await page.getByRole("button", { name: "All pages" }).click();
  await page.getByRole("link", { name: "Events" }).waitFor();
  expect(await page.getByRole("link", { name: "Accounts" }).count()).toBe(0);
  await dashboard.open("/accounts");
  await page.getByText("Access denied").first().waitFor();
  expect(dashboard.browserErrors).toEqual([]);
});
