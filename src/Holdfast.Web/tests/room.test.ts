import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { dashboardPerTest } from "./support/dashboards";
import { password } from "./support/sampleDaemon";
import { TestDaemon, until } from "./support/TestDaemon";

const isRoot = process.getuid?.() === 0;
const openDashboard = dashboardPerTest();
let daemon: TestDaemon;

// A disk of 24 MB that is full of earlier versions of one file of 7 MB.
beforeAll(async () => {
  if (!isRoot) return;
  daemon = await TestDaemon.create("stores:\n  models: { kind: local, path: models }\n  disk: { kind: local, path: disk }\njobs:\n  backup: { kind: backup, from: models, to: disk, watch: off }\n");
  mkdirSync(join(daemon.directory, "disk"));
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=24m", "tmpfs", join(daemon.directory, "disk")]);
  daemon.write("models/deleted.txt", "kept for ever");
  daemon.run("run", "backup");
  rmSync(join(daemon.directory, "models/deleted.txt"));
  for (let day = 1; day <= 4; day++) {
    // Versions are told apart by whole seconds.
    const began = Math.floor(Date.now() / 1000);
    await until(() => Math.floor(Date.now() / 1000) > began, () => "the next second");
    daemon.write("models/model.bin", randomBytes(7_000_000));
    daemon.run("run", "backup");
  }
  await daemon.start();
  await daemon.setUp("ada", password);
});

afterAll(async () => {
  if (!isRoot) return;
  await daemon.stop();
  execFileSync("umount", [join(daemon.directory, "disk")]);
  await daemon.dispose();
});

it.skipIf(!isRoot)("a backup to a disk full of earlier versions succeeds after a click on Make room [D6]", async () => {
  const dashboard = await openDashboard({ as: "nobody", url: daemon.url });
  const { page } = dashboard;
  await dashboard.open("/jobs");
  await page.getByLabel("Name").fill("ada");
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.keyboard.press("Enter");
  await page.getByText("New files do not fit.").waitFor();
  await page.getByRole("button", { name: "Limit deleted files" }).waitFor();
  await dashboard.screenshot("room-jobs-light-wide");
  await page.getByRole("link", { name: "backup", exact: true }).click();
  await page.getByText("New files do not fit.").waitFor();
  await dashboard.show("dark", "narrow");
  await dashboard.screenshot("room-job-dark-narrow");
  expect(await dashboard.accessibilityViolations()).toEqual([]);
  expect(await dashboard.overflows()).toBe(false);
  await page.getByRole("button", { name: "Make room" }).click();
  await dashboard.screenshot("room-question-dark-narrow");
  await page.getByRole("dialog").getByRole("button", { name: "Delete and continue" }).click();
  await page.getByText("New files do not fit.").waitFor({ state: "detached" });
  await page.getByRole("table", { name: "Runs" }).getByText("Succeeded").first().waitFor();
  await until(() => readFileSync(join(daemon.directory, "disk/model.bin")).equals(readFileSync(join(daemon.directory, "models/model.bin"))), () => "the new file");
  expect(dashboard.browserErrors).toEqual([]);
});
