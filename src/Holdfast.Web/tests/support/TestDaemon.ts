import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

const patience = 120_000;

// Below the ports that the system gives to whoever asks for any: none of those can be this one, also while the daemon is away.
const firstPort = 12_000;
const lastPort = 20_000;

/** A daemon of the built program, with a directory for its configuration, its state and its stores. */
export class TestDaemon {
  readonly directory = mkdtempSync(join(tmpdir(), "holdfast-web-"));
  readonly state = join(this.directory, "state");
  private readonly config = join(this.directory, "holdfast.yaml");
  private daemon: ChildProcess | undefined;
  private log = "";
  private isLocked = false;

  private constructor(readonly port: number) {}

  /** Creates one with these stores and jobs, on a free port. */
  static async create(yaml: string): Promise<TestDaemon> {
    const daemon = await TestDaemon.createWithoutConfiguration();
    writeFileSync(daemon.config, yaml);
    return daemon;
  }

  /** Creates one as it is after the installation. */
  static async createWithoutConfiguration(): Promise<TestDaemon> {
    return new TestDaemon(await freePort());
  }

  /** Makes the configuration read-only for the daemon, as it is for the service. */
  lockConfiguration(): void {
    mkdirSync(this.state);
    chmodSync(this.config, 0o444);
    chmodSync(this.directory, 0o555);
    this.isLocked = true;
  }

  get url(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  write(path: string, content: string | Uint8Array, mode = 0o644): void {
    const file = join(this.directory, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, content, { mode });
  }

  /** Writes a file whose name need not be UTF-8. */
  writeBytes(folder: string, name: Buffer, content: string): void {
    writeFileSync(Buffer.concat([Buffer.from(join(this.directory, folder) + "/"), name]), content);
  }

  remove(path: string): void {
    rmSync(join(this.directory, path), { recursive: true, force: true });
  }

  /** Runs a command, and returns its output; exit codes that report findings or a refused run are no failure. */
  run(...words: string[]): string {
    try {
      return execFileSync(program(), [...words, ...this.options()], { stdio: "pipe", cwd: this.directory, env: this.environment() }).toString();
    } catch (error) {
      const { status, stdout, stderr } = error as { status: number | null; stdout: Buffer; stderr: Buffer };
      if (status !== 1 && status !== 3) throw new Error(`holdfast ${words.join(" ")} ended with ${status ?? "a signal"}: ${stderr.toString()}`, { cause: error });
      return stdout.toString() + stderr.toString();
    }
  }

  /** Creates a key file, and returns its four lines as one. */
  createKey(file: string): string {
    this.run("key", "create", file);
    return readFileSync(join(this.directory, file), "utf8").trim().split("\n").slice(-4).join(" ");
  }

  makeDirectory(path: string): void {
    mkdirSync(join(this.directory, path), { recursive: true });
  }

  /** Starts the daemon, and waits until it answers. */
  async start(): Promise<void> {
    // Root writes read-only files too, unless it gives up that capability.
    const locked = this.isLocked && process.getuid?.() === 0 ? ["setpriv", "--bounding-set=-dac_override", "--inh-caps=-dac_override"] : [];
    const [command = "", ...words] = [...locked, program(), "daemon", ...this.options()];
    const daemon = spawn(command, words, { cwd: this.directory, env: this.environment(), stdio: ["ignore", "pipe", "pipe"] });
    this.daemon = daemon;
    for (const stream of [daemon.stdout, daemon.stderr]) stream.on("data", (piece: Buffer) => (this.log += piece.toString()));
    await until(() => this.answers(), () => `the daemon to answer\n${this.log}`);
  }

  async stop(): Promise<void> {
    const daemon = this.daemon;
    if (daemon?.exitCode !== null) return;
    const gone = new Promise((resolve) => daemon.once("exit", resolve));
    daemon.kill("SIGTERM");
    await gone;
  }

  /** Creates the first account and returns its session cookie. */
  async setUp(username: string, password: string): Promise<string> {
    const answer = await fetch(`${this.url}/api/v1/setup`, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ code: this.setupCode(), username, password }) });
    return cookieOf(answer);
  }

  async signIn(username: string, password: string): Promise<string> {
    return cookieOf(await fetch(`${this.url}/api/login`, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ username, password }) }));
  }

  /** Sends a request to the API with a session cookie. */
  async ask(cookie: string, method: string, path: string, body?: unknown): Promise<Response> {
    const headers = { Cookie: `session=${cookie}`, "Content-Type": "application/json" };
    const answer = await fetch(`${this.url}/api/v1/${path}`, body === undefined ? { method, headers } : { method, headers, body: JSON.stringify(body) });
    if (!answer.ok) throw new Error(`${method} ${path} was answered with ${answer.status}: ${await answer.text()}`);
    return answer;
  }

  setupCode(): string {
    return readFileSync(join(this.state, "setup-code"), "utf8").trim();
  }

  async dispose(): Promise<void> {
    await this.stop();
    if (this.isLocked) chmodSync(this.directory, 0o755);
    rmSync(this.directory, { recursive: true, force: true });
  }

  private options(): string[] {
    return ["--config", this.config, "--state", this.state];
  }

  private environment(): NodeJS.ProcessEnv {
    const others = Object.entries(process.env).filter(([name]) => !name.startsWith("HOLDFAST_") && !name.startsWith("XDG_"));
    return { ...Object.fromEntries(others), HOME: this.directory, NO_COLOR: "1", HOLDFAST_SERVER_LISTEN: `127.0.0.1:${this.port}` };
  }

  private async answers(): Promise<boolean> {
    try {
      return (await fetch(`${this.url}/api/health`)).ok;
    } catch {
      if (this.daemon?.exitCode !== null) throw new Error(`the daemon ended\n${this.log}`);
      return false;
    }
  }
}

/** Waits until a condition is true. */
export async function until(condition: () => boolean | Promise<boolean>, what: () => string): Promise<void> {
  const end = Date.now() + patience;
  while (!(await condition())) {
    if (Date.now() > end) throw new Error(`timed out waiting for ${what()}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

function program(): string {
  const folder = process.env.HOLDFAST;
  if (folder === undefined) throw new Error("HOLDFAST names the folder of the built program");
  return join(folder, "holdfast");
}

function cookieOf(answer: Response): string {
  const cookie = /(?:^|;\s*)(?:holdfast_)?session=([^;]+)/.exec(answer.headers.get("set-cookie") ?? "")?.[1];
  if (cookie === undefined) throw new Error(`no cookie came with ${answer.status}`);
  return cookie;
}

/** A port that no other test gets while this process lives, also while nothing listens on it. */
export async function freePort(): Promise<number> {
  for (let port = firstPort; port < lastPort; port++) if ((await reserve(port)) && (await isFree(port))) return port;
  throw new Error("no port is free");
}

// The name of an abstract socket belongs to one process, and is free again when that ends.
function reserve(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer().unref();
    server.once("error", () => resolve(false));
    server.listen(`\0holdfast-test-port-${port}`, () => resolve(true));
  });
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}
