import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { dashboardPerTest } from "./support/dashboards";
import { password } from "./support/sampleDaemon";
import { freePort, TestDaemon, until } from "./support/TestDaemon";

/** A reverse proxy with HTTPS as its manual sets it up. */
interface Proxy {
  readonly name: string;
  /** Files in its directory. */
  readonly files: (port: number, target: string) => Readonly<Record<string, string>>;
  readonly command: (directory: string, port: number) => readonly string[];
}

const proxies: readonly Proxy[] = [
  {
    name: "nginx",
    files: (port, target) => ({
      "nginx.conf": `pid nginx.pid; events {} http { access_log off; client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
        server { listen 127.0.0.1:${port} ssl; ssl_certificate cert.pem; ssl_certificate_key key.pem; location / { proxy_pass ${target}; } } }`,
    }),
    command: (directory) => ["-p", directory, "-c", join(directory, "nginx.conf"), "-e", "stderr", "-g", "daemon off;"],
  },
  {
    name: "caddy",
    files: (port, target) => ({ Caddyfile: `{\n  admin off\n  auto_https disable_redirects\n}\nhttps://backup.localhost:${port} {\n  bind 127.0.0.1\n  tls cert.pem key.pem\n  reverse_proxy ${target.replace("http://", "")}\n}\n` }),
    command: (directory) => ["run", "--config", join(directory, "Caddyfile"), "--adapter", "caddyfile"],
  },
  {
    name: "traefik",
    files: (_, target) => ({
      "routes/holdfast.yml": `http:\n  routers:\n    holdfast: { rule: "Host(\`backup.localhost\`)", entryPoints: [websecure], service: holdfast, tls: {} }\n  services:\n    holdfast: { loadBalancer: { servers: [{ url: "${target}" }] } }\n`,
    }),
    command: (directory, port) => [`--entryPoints.websecure.address=127.0.0.1:${port}`, `--providers.file.directory=${join(directory, "routes")}`, "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false"],
  },
];

const openDashboard = dashboardPerTest();
const directory = mkdtempSync(join(tmpdir(), "holdfast-proxy-"));
let daemon: TestDaemon;
let running: ChildProcess | undefined;

beforeAll(async () => {
  daemon = await TestDaemon.create("stores:\n  lab: { kind: local, path: lab }\n  second: { kind: local, path: second }\njobs:\n  mirror: { kind: mirror, from: lab, to: second, watch: off }\n");
  daemon.write("lab/one.txt", "one");
  daemon.write("second/.keep", "");
  daemon.run("run");
  await daemon.start();
  await daemon.setUp("ada", password);
});

afterAll(async () => {
  running?.kill();
  await daemon.dispose();
  rmSync(directory, { recursive: true, force: true });
});

it.for(proxies)("behind $name people can sign in, open every page, and see changes at once [D13]", async ({ name, files, command }, { skip }) => {
  const program = programOf(name);
  if (program === undefined) return skip(`${name} is not installed`);
  const port = await freePort();
  const url = `https://backup.localhost:${port}`;
  const home = join(directory, name);
  for (const [file, text] of Object.entries(files(port, daemon.url))) {
    mkdirSync(join(home, file, ".."), { recursive: true });
    writeFileSync(join(home, file), text);
  }
  execFileSync("openssl", ["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "key.pem", "-out", "cert.pem", "-days", "2", "-subj", "/CN=backup.localhost", "-addext", "subjectAltName=DNS:backup.localhost"], { cwd: home, stdio: "pipe" });
  let log = "";
  running = spawn(program, command(home, port), { cwd: home, env: { ...process.env, HOME: home, XDG_DATA_HOME: home, XDG_CONFIG_HOME: home }, stdio: ["ignore", "pipe", "pipe"] });
  for (const stream of [running.stdout, running.stderr]) stream?.on("data", (piece: Buffer) => (log += piece.toString()));
  const dashboard = await openDashboard({ as: "nobody", url });
  const { page } = dashboard;
  await until(() => page.goto(`${url}/api/health`).then((answer) => answer?.ok() === true, () => false), () => `${name} to answer\n${log}`);

  await dashboard.open("/");
  await page.getByLabel("Name").fill("ada");
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("heading", { name: "Overview" }).waitFor();
  await page.getByText("Paused", { exact: true }).first().waitFor({ state: "detached" });
  const paused = page.getByText("Paused", { exact: true }).first().waitFor({ timeout: 5000 });
  daemon.run("pause", "mirror");
  await paused;
  daemon.run("resume", "mirror");

  await page.getByRole("button", { name: "All pages" }).click();
  const pages = await page.getByRole("navigation").getByRole("link").evaluateAll((links) => links.map((link) => link.getAttribute("href") ?? ""));
  expect(pages.length).toBeGreaterThan(8);
  for (const one of pages) {
    await dashboard.open(one);
    expect(await page.getByRole("alert").count()).toBe(0);
  }
  expect(dashboard.browserErrors).toEqual([]);
  running.kill();
});

function programOf(name: string): string | undefined {
  return [...(process.env.PATH ?? "").split(delimiter), "/usr/sbin"].map((folder) => join(folder, name)).find((file) => existsSync(file));
}
