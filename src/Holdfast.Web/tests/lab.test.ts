import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { dashboardPerTest } from "./support/dashboards";
import { isLong } from "./support/lanes";
import { password } from "./support/sampleDaemon";
import { TestDaemon, until } from "./support/TestDaemon";
import { Walk } from "./support/Walk";

const openDashboard = dashboardPerTest();
const notebook = (rate: string): string => JSON.stringify({ cells: [{ cell_type: "code", source: `rate = ${rate}` }] });
const lost = "homes/lin/thesis/Übung Training.ipynb";
let daemon: TestDaemon;
let admin: string;

const pathOf = (name: string): string => join(daemon.directory, name);

// No account can act as root.
function giveHomes(): void {
  if (process.getuid?.() !== 0) return;
  for (const [at, name] of ["lin", "bob", "eve"].entries())
    execFileSync("chown", ["-R", `${61001 + at}:${61001 + at}`, pathOf(`homes/${name}`)]);
}

async function signInAsLin(): Promise<Walk> {
  const walk = new Walk(await openDashboard({ as: "nobody", url: daemon.url }));
  await walk.dashboard.open("/");
  await walk.type({ Name: "lin", Password: password });
  await walk.click(walk.button("Sign in"));
  await walk.link("thesis").waitFor();
  return walk;
}

beforeAll(async () => {
  daemon = await TestDaemon.create(`stores: { homes: { kind: local, path: homes }, disk: { kind: local, path: disk } }
jobs: { backup: { kind: backup, from: homes, to: disk, watch: off } }
`);
  daemon.write("disk/.keep", "");
  daemon.write(lost, notebook("0.01"));
  daemon.write("homes/lin/.bashrc", "");
  daemon.write("homes/lin/notes.md", "Notes");
  daemon.write("homes/lin/data/samples.bin", new Uint8Array(300_000));
  daemon.write("homes/bob/private übung.ipynb", new Uint8Array(200_000));
  daemon.write("homes/eve/private.txt", new Uint8Array(90_000));
  utimesSync(pathOf("homes/eve/private.txt"), new Date("2020-03-01"), new Date("2020-03-01"));
  giveHomes();
  daemon.run("run");
  // Deleted files are asked for by the second before their deletion.
  const ended = Date.now();
  await daemon.start();
  admin = await daemon.setUp("ada", password);
  const account = { name: "lin", role: "limited", password, directories: ["homes:lin"] };
  await daemon.ask(admin, "POST", "users", account);
  await until(
    () => Date.now() > ended + 2000,
    () => "two seconds",
  );
  daemon.write(lost, notebook("0.5"));
  daemon.write("homes/bob/private übung.ipynb", new Uint8Array(700_000));
  daemon.remove("homes/lin/data");
  daemon.run("run");
});

afterAll(() => daemon.dispose());

it("a user finds, compares and restores a notebook in 5 clicks, and sees nothing of others [L13]", async () => {
  const walk = new Walk(await openDashboard({ as: "nobody", url: daemon.url }));
  const { page } = walk.dashboard;
  const [answers, refused] = [new Array<string>(), new Array<string>()];
  await walk.dashboard.open("/");
  await page.route("**/api/**", async (route) => {
    const response = await route.fetch();
    answers.push(await response.text());
    if (!response.ok()) refused.push(response.url());
    await route.fulfill({ response });
  });
  await walk.type({ Name: "lin", Password: password });
  await walk.click(walk.button("Sign in"));
  await walk.link("thesis").waitFor();
  expect(await page.locator("tbody a").allInnerTexts()).toEqual(["data", "thesis", "notes.md", ".bashrc"]);
  await walk.look("own-files");

  await walk.type({ "Search in all folders": "übung" });
  await walk.link(/Übung Training/).waitFor();
  await walk.look("own-search");
  await walk.click(walk.link(/Übung Training/));
  await walk.click(page.getByText("Compare with current"));
  await page.locator("ins", { hasText: "rate = 0.5" }).waitFor();
  await walk.look("own-version");
  await walk.click(walk.button("Restore and replace"));
  await page.getByText("This version is back in its place.").waitFor();

  expect(readFileSync(pathOf(lost), "utf8")).toBe(notebook("0.01"));
  expect(statSync(pathOf(lost)).uid).toBe(statSync(pathOf("homes/lin")).uid);
  expect(readdirSync(pathOf("homes/lin/thesis")).length).toBe(2);
  expect(answers.join()).not.toMatch(/private|"bob|"eve/);
  expect(refused).toEqual([]);
  await page.unrouteAll({ behavior: "ignoreErrors" });
  walk.end(5);
});

if (isLong) {
  it("a user restores a deleted folder, and changes the password", async () => {
    const walk = await signInAsLin();
    const { page } = walk.dashboard;
    await walk.click(walk.button("Restore… lin/data"));
    await page.getByText("Restoring brings back 1 file.").waitFor();
    await walk.look("own-restore");
    await walk.click(walk.button("Restore"));
    await page.getByText(/^Restored: /).waitFor();
    expect(statSync(pathOf("homes/lin/data/samples.bin")).size).toBe(300_000);

    await walk.click(page.getByRole("button", { name: /^Account lin/ }));
    await walk.click(page.getByRole("menuitem", { name: "Change password" }));
    await walk.type({ "Current password": password, "New password": `${password} staple` });
    await walk.look("password");
    await walk.click(walk.button("Change"));
    await page.getByText("Password changed.").waitFor();
    await walk.dashboard.open("/files");
    await walk.link("thesis").waitFor();
    await daemon.signIn("lin", `${password} staple`);
    await daemon.ask(admin, "PATCH", "users/lin", { password });
    walk.end(6);
  });

  it("an admin imports the users of the homes, and gives one another directory", async () => {
    const walk = new Walk(await openDashboard({ as: "nobody", url: daemon.url }));
    const { page } = walk.dashboard;
    await walk.signIn("/accounts");
    await walk.click(walk.button("Import users"));
    await walk.type({ "Directory of the homes": pathOf("homes") });
    await walk.click(walk.button("Preview"));
    await walk.button("Create 2 accounts").waitFor();
    await walk.look("import");
    await walk.click(walk.button("Create 2 accounts"));
    const made = page.getByRole("dialog", { name: "New accounts" }).getByRole("row", { name: /bob/ });
    await daemon.signIn("bob", await made.getByRole("cell").last().innerText());
    await walk.click(walk.button("Done"));

    await walk.click(walk.button("Edit bob"));
    await walk.type({ Directories: "homes:bob\nhomes:eve" });
    await walk.look("account-limited");
    await walk.click(walk.button("Save"));
    await page.getByText("homes:bob, homes:eve").waitFor();
    await walk.look("accounts-limited");
    walk.end(7);
  });

  it("Space shows who grew and whose home is unused, and a user the quota", async () => {
    await daemon.ask(admin, "PATCH", "users/lin", { quota: 10 });
    const walk = new Walk(await openDashboard({ as: "nobody", url: daemon.url }));
    const { page } = walk.dashboard;
    await walk.signIn("/space");
    await page.getByRole("row", { name: /^bob.*700 kB 200 kB \+500 kB/ }).waitFor();
    await page.getByRole("row", { name: /^eve\/ Unused.*2020/ }).waitFor();
    await walk.look("space");
    await walk.click(walk.link("lin/"));
    await page.getByRole("row", { name: /^data\/ Deleted/ }).waitFor();
    walk.end(2);

    const own = await signInAsLin();
    await own.click(own.link("Space"));
    await own.dashboard.page.getByText(/^exceeded by/).waitFor();
    await own.look("own-space");
    own.end(2);
  });
}
