import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { dashboardPerFile } from "./support/dashboards";

const dashboard = dashboardPerFile();

const seen = "2026-01-01T12:00:00Z";
const found = {
  type: "cluster",
  node: "hub",
  coordinator: true,
  nodes: [
    { id: "a1", name: "hub", role: "coordinator", state: "online", seen, zone: "amsterdam", addresses: ["hub.example.org:7443"], version: "0.1.0", stores: [{ name: "copies", total: 8e12, free: 5e12, present: true }] },
    { id: "b2", name: "attic", role: "storage", state: "silent", seen, addresses: [], stores: [{ name: "copies", present: false }] },
    { id: "c3", name: "<b>spot</b>", role: "ephemeral", state: "silent", seen, addresses: [], stores: [] },
  ],
  trees: [
    {
      share: "games",
      node: "<b>spot</b>",
      state: "lost",
      job: "keep",
      copies: 2,
      current: 0,
      ephemeral: true,
      files_at_risk: 2,
      bytes_at_risk: 4096,
      unknown: false,
      since: seen,
      reason: "its node is gone, and there was no complete copy",
      files: [{ path: "selfplay/2026-01-01/games.db", bytes: 2048, copies: 1, since: seen }],
      holders: [{ node: "hub", store: "copies", current: false, files: 7, confirmed: seen, missing: 0 }],
      next: [{ node: "attic", store: "copies" }],
    },
    { share: "models", node: "hub", state: "safe", job: "keep", copies: 1, current: 1, ephemeral: false, files_at_risk: 0, bytes_at_risk: 0, unknown: false, files: [], holders: [{ node: "attic", store: "copies", current: true, files: 3, confirmed: seen, missing: 0 }], next: [] },
    { share: "old-games", node: "hub", state: "removing", copies: 0, current: 0, ephemeral: false, files_at_risk: 0, bytes_at_risk: 0, unknown: false, reason: "attic:copies is not connected", files: [], holders: [{ node: "attic", store: "copies", current: false, files: 5, bytes: 900, confirmed: seen, missing: 0 }], next: [] },
  ],
  parts: [
    { job: "nightly", destination: "safe", part: 1, parts: 4, state: "running", node: "hub", details: "120 operations, 3.1 MB" },
    { job: "nightly", destination: "safe", part: 2, parts: 4, state: "waiting" },
  ],
  balances: [
    {
      job: "merge",
      table: "games",
      counted: seen,
      seen: 356,
      merged: 312,
      duplicates: 4,
      rejected: 9,
      removed: 5,
      waiting: 19,
      machines: [{ machine: "vast-7", rows: 19, reason: "selfplay.db is locked", since: seen, overdue: true }],
    },
  ],
  files_at_risk: 2,
  bytes_at_risk: 4096,
  jobs: [
    { name: "keep", kind: "replicate", health: "errors", last_end: seen, summary: "2 files (4.1 kB) in 1 share have too few copies" },
    { name: "sets", kind: "distribute", health: "warnings", last_end: seen, summary: "set 1f2e, 2 h old, is on 9 of 10 stores; missing on sets of gpu-3 (no space left on the disk)" },
    { name: "merge", kind: "consolidate", health: "healthy", last_end: seen, summary: "12 new rows in 3 databases; 8,500,500 rows merged in all" },
    { name: "old", kind: "archive" },
  ],
};

describe("the cluster with its nodes and data at risk [C12]", () => {
  beforeAll(async () => {
    await dashboard().page.route("**/api/v1/cluster", (route) => route.fulfill({ json: found }));
    await dashboard().open("/cluster");
  });
  afterAll(async () => {
    await dashboard().page.unrouteAll();
    await dashboard().show("light", "wide");
  });

  it.each([
    ["light", "wide"],
    ["dark", "narrow"],
    ["light", "narrow"],
    ["dark", "wide"],
  ] as const)("in %s colours on a %s screen", async (scheme, screen) => {
    const { page, browserErrors } = dashboard();
    await dashboard().show(scheme, screen);
    await page.getByRole("region", { name: "Data at risk" }).getByText("selfplay/2026-01-01/games.db").waitFor();
    await page.getByRole("region", { name: "Data at risk" }).getByText("Next copy: attic:copies").waitFor();
    await page.getByRole("table", { name: "Jobs" }).getByText("is on 9 of 10 stores").waitFor();
    await page.getByRole("table", { name: "Jobs in parts" }).getByText("1 of 4").waitFor();
    await page.getByRole("table", { name: "Nodes" }).getByText("<b>spot</b>").waitFor();
    await page.getByRole("table", { name: "Shares" }).getByText("1 of 1").waitFor();
    await page.getByRole("table", { name: "Shares" }).getByText("attic:copies is not connected").waitFor();
    await page.getByRole("region", { name: "Balance of merge" }).getByText("356").waitFor();
    expect(await page.getByRole("region", { name: "Balance of merge" }).locator("dl > div").last().textContent()).toBe("+ missing7");
    await page.getByRole("table", { name: "Waiting for merge" }).getByText("selfplay.db is locked").waitFor();
    await dashboard().screenshot(`cluster-${scheme}-${screen}`);
    expect(await dashboard().overflows()).toBe(false);
    expect(await dashboard().accessibilityViolations()).toEqual([]);
    expect(browserErrors).toEqual([]);
  });
});

it("a machine in no cluster is told how to join one [C1]", async () => {
  await dashboard().open("/cluster");
  await dashboard().page.getByText("No cluster", { exact: true }).waitFor();
});
