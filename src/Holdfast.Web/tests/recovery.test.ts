import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { parse } from "yaml";
import { dashboardPerTest } from "./support/dashboards";
import { freePort, TestDaemon } from "./support/TestDaemon";
import { Walk } from "./support/Walk";

const openDashboard = dashboardPerTest();
const letters = Array.from({ length: 8 }, (_, at) => `home/${at}.txt`);
let old: TestDaemon;
let fresh: TestDaemon;

const read = (daemon: TestDaemon, path: string): string => readFileSync(join(daemon.directory, path), "utf8");

async function begin(): Promise<Walk> {
  await fresh.start();
  const walk = new Walk(await openDashboard({ as: "nobody", url: fresh.url }));
  await walk.setUp(fresh.setupCode());
  await walk.click(walk.link("I have a backup"));
  return walk;
}

beforeEach(async () => {
  fresh = await TestDaemon.createWithoutConfiguration();
});

afterEach(() => Promise.all([old.dispose(), fresh.dispose()]));

it("several sources come back from before an attack with a key from paper, and their job keeps its rules", async () => {
  old = await TestDaemon.create(`stores:
  home: { kind: local, path: home }
  data: { kind: local, path: data }
  disk: { kind: local, path: disk, encrypt: { key: "file:own.key", names: false } }
jobs:
  nightly: { kind: backup, from: [home, data], to: disk, exclude: ["*.tmp", /cache], max-size: 1G, keep: { daily: 7, monthly: 6, deleted: 180d } }
`);
  old.write("elsewhere/.keep", "");
  const lines = old.createKey("own.key");
  const other = old.createKey("other.key");
  for (const name of [...letters, "data/table.csv"]) old.write(name, `good ${name}`);
  old.makeDirectory("disk");
  old.run("run");
  for (const name of letters) old.write(name, "encrypted by an attacker");
  old.run("run");
  const walk = await begin();
  const { page } = walk.dashboard;
  const open = async (place: string, key: string): Promise<void> => {
    await walk.type({ "Directory of the backup": join(old.directory, place), "Or type its last four lines": key });
    await walk.button("Open the backup").click();
  };

  for (const [place, key, error] of [
    ["elsewhere", "", "no backup in this place"],
    ["disk", "", "This backup is encrypted"],
    ["disk", other, "that of another backup"],
    ["disk", lines.slice(0, -1), "line 4 is invalid"],
  ] as const) {
    await open(place, key);
    await page.getByRole("alert").getByText(error).waitFor();
  }
  await walk.look("recover-wrong-key");
  await open("disk", lines);
  await page.getByText("8 of 9 files were changed").waitFor();
  await walk.look("recover-attacked");
  await walk.button("Choose the snapshot before that").click();
  fresh.write("new/home/0.txt", "in the way");
  fresh.write("new/home/0.txt.locked", "left by the attack");
  await page.getByRole("checkbox", { name: "Remove files that the snapshot does not have" }).check();
  await walk.type({
    "Restore home to": join(fresh.directory, "new/home"),
    "Restore data to": join(fresh.directory, "deep/er/data"),
  });
  await walk.button("Restore").click();
  await page.getByText("Your files are back").waitFor();

  expect(letters.map((name) => read(fresh, `new/${name}`))).toEqual(letters.map((name) => `good ${name}`));
  expect(existsSync(join(fresh.directory, "new/home/0.txt.locked"))).toBe(false);
  expect(read(fresh, "deep/er/data/table.csv")).toBe("good data/table.csv");
  expect(parse(read(fresh, "holdfast.yaml"))).toMatchObject({
    stores: { disk: { encrypt: { names: false } } },
    jobs: { nightly: { from: ["home", "data"], keep: { daily: 7, monthly: 6, deleted: "180d" }, "max-size": 2 ** 30 } },
  });
  // The choice of that snapshot has answered the question of the first run.
  await expect.poll(() => fresh.run("snapshots", "disk"), { timeout: 20_000 }).toMatch(/^ *3 /m);
  for (const name of ["a.tmp", "cache/b"]) fresh.write(`new/home/${name}`, "left out");
  fresh.write("new/home/kept", "saved");
  expect(fresh.run("run", "nightly")).toMatch(/succeeded +1 created/);
  expect(walk.dashboard.browserErrors).toEqual([]);
});

it("a damaged file is named, and neither that nor a rehearsal locks the old machine out", async () => {
  old = await TestDaemon.createWithoutConfiguration();
  for (const name of letters) old.write(name, `good ${name}`);
  old.run("backup", "home", "disk");
  writeFileSync(join(old.directory, "disk/home/3.txt"), "evil home/3.txt");
  const walk = await begin();
  const { page } = walk.dashboard;
  await walk.type({ "Directory of the backup": join(old.directory, "disk") });
  await walk.button("Open the backup").click();
  await walk.type({ "Restore home to": join(fresh.directory, "home") });
  await walk.button("Restore").click();

  await page.getByRole("list", { name: "Problems" }).getByText("3.txt").first().waitFor();
  await walk.look("recover-partial");
  expect(existsSync(join(fresh.directory, "home/7.txt"))).toBe(true);
  old.write("home/3.txt", "saved again");
  expect(old.run("run")).not.toContain("take-over");

  await walk.button("Restore again").click();
  await walk.button("Back").click();
  await walk.button("Open the backup").click();
  await walk.type({ "Restore home to": join(fresh.directory, "elsewhere") });
  await page.getByLabel("Continue the backup from this machine").uncheck();
  await walk.button("Restore").click();
  await page.getByText("Your files are back").waitFor();
  expect(read(fresh, "elsewhere/3.txt")).toBe("saved again");
  old.write("home/4.txt", "still at work");
  expect(old.run("run")).toContain("succeeded");
});

it.each(["password", "key"])(
  "a repository from another machine opens with its %s, and its job continues",
  async (secret) => {
    old = await TestDaemon.create(`stores:
  home: { kind: local, path: home }
  disk: { kind: local, path: disk, format: restic, password: "file:${secret}", snapshot-host: lost }
jobs: { nightly: { kind: backup, from: home, to: disk } }
`);
    old.write("password", "open sesame", 0o600);
    old.run("key", "create", join(old.directory, "key"));
    old.write("home/letter.txt", "Dear");
    old.makeDirectory("disk");
    old.run("run");
    old.remove("home");
    const walk = await begin();
    const { page } = walk.dashboard;

    await walk.type({
      "Directory of the backup": join(old.directory, "disk"),
      ...(secret === "key"
        ? { "Or type its last four lines": read(old, "key").trim().split("\n").slice(-4).join(" ") }
        : { "Password, if it is a restic repository": "open sesame" }),
    });
    await walk.button("Open the backup").click();
    await walk.button("Restore").click();
    await page.getByText("Your files are back").waitFor();
    await walk.link("Go to overview").click();
    await page.getByText("2 jobs healthy").waitFor();

    expect(read(old, "home/letter.txt")).toBe("Dear");
    expect(read(fresh, "holdfast.yaml")).toMatch(/snapshot-host: lost[^]* nightly: /);
    expect(await page.getByRole("region", { name: "Copies of your data" }).innerText()).toMatch(/Encrypted\s+yes/);
  },
);

it("a repository on a REST server opens with the login and its password", async ({ onTestFinished }) => {
  const endpoint = `http://127.0.0.1:${await freePort()}`;
  old = await TestDaemon.create(`stores:
  home: { kind: local, path: home }
  nas: { kind: rest, endpoint: "${endpoint}/lab", user: ada, http-password: "file:login", password: "file:password", snapshot-host: lost }
jobs: { nightly: { kind: backup, from: home, to: nas } }
`);
  old.write("password", "open sesame", 0o600);
  old.write("login", "let me in", 0o600);
  old.write("home/letter.txt", "Dear");
  old.makeDirectory("served");
  const server = spawn("rclone", ["serve", "restic", "--addr", new URL(endpoint).host, join(old.directory, "served")], {
    env: { PATH: process.env.PATH, RCLONE_CONFIG: "/dev/null", RCLONE_USER: "ada", RCLONE_PASS: "let me in" },
  });
  onTestFinished(() => void server.kill());
  await once(server.stderr, "data");
  old.run("run");
  old.remove("home");
  const walk = await begin();
  const { page } = walk.dashboard;

  await page.getByText("restic server").click();
  await walk.type({
    "Address of the repository": `${endpoint}/lab`,
    "User name (optional)": "ada",
    "Password of the user": "let me in",
    "Password, if it is a restic repository": "open sesame",
  });
  await walk.look("recover-rest");
  await walk.button("Open the backup").click();
  await walk.button("Restore").click();
  await page.getByText("Your files are back").waitFor();
  await walk.link("Go to overview").click();
  await page.getByText("2 jobs healthy").waitFor();

  expect(read(old, "home/letter.txt")).toBe("Dear");
  expect(read(fresh, "holdfast.yaml")).not.toContain("let me in");
});

it("the form of a store shows no typed key, and makes one with a sheet", async () => {
  old = await TestDaemon.create("stores: { disk: { kind: local, path: disk } }\n");
  old.makeDirectory("disk");
  await old.start();
  const walk = new Walk(await openDashboard({ as: "nobody", url: old.url }));
  const { page } = walk.dashboard;
  await walk.setUp(old.setupCode());
  await walk.dashboard.open("/settings/stores/disk");
  await page.getByText("More settings").click();
  await walk.type({ Key: "nine-words-nobody-guesses" });
  await page.getByText("saved-on-save").waitFor();
  expect(await page.locator("body").innerText()).not.toContain("nine-words");

  await walk.type({ Key: "" });
  await walk.button("Encrypt with a new key").click();
  const [download] = await Promise.all([page.waitForEvent("download"), walk.button("Download the sheet").click()]);
  let sheet = "";
  for await (const piece of await download.createReadStream()) sheet += String(piece);
  await walk.type({ "Last line of the sheet": sheet.trim().slice(-19) });
  await walk.look("store-key");
  await walk.button("Use this key").click();
  await walk.button("Save").click();
  await page.getByRole("heading", { name: "Stores" }).waitFor();
  expect(readFileSync(/key: "?file:([^\s"]+)/.exec(read(old, "holdfast.yaml"))?.[1] ?? "", "utf8")).toBe(sheet);

  await walk.button("Recovery sheet disk").click();
  await walk.type({ "Last line of the sheet": sheet.trim().slice(-19) });
  await page.getByText("Your copy is right").waitFor();
  await walk.look("store-sheet");
});
