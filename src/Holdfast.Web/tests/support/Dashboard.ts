import { mkdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { chromium, type Browser, type BrowserContext, type Page } from "playwright-core";
import { inject } from "vitest";
import "./provided";

export const screens = { wide: { width: 1360, height: 900 }, narrow: { width: 400, height: 820 } } as const;

export type Scheme = "light" | "dark";
export type Screen = keyof typeof screens;

// The first part of a long page shows how it looks.
const longestScreenshot = 3000;

export interface Options {
  readonly scheme?: Scheme;
  readonly screen?: Screen;
  readonly as?: "admin" | "viewer" | "nobody";
  /** Another daemon than the shared one. */
  readonly url?: string;
  /** For tests that change what the browser stores: cookies and storage are shared with no other test. */
  readonly isIsolated?: boolean;
}

interface Violation {
  readonly id: string;
  readonly impact: string;
  readonly help: string;
  readonly nodes: readonly { readonly html: string; readonly failureSummary: string }[];
}

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
let browser: Promise<Browser> | undefined;
// One for each account: what a first page has loaded and compiled is there for all others.
const sharedContexts = new Map<string, Promise<BrowserContext>>();

/** The dashboard in a browser tab, with a record of every error the browser reports. */
export class Dashboard {
  /** Script errors, content policy violations and requests to other hosts. */
  readonly browserErrors: string[] = [];
  private scheme: Scheme | undefined;
  private screen: Screen | undefined;

  private constructor(
    readonly page: Page,
    private readonly ownContext: BrowserContext | undefined,
    private readonly url: string,
  ) {}

  static async start({ scheme = "light", screen = "wide", as = "admin", url, isIsolated = as === "nobody" }: Options = {}): Promise<Dashboard> {
    const shared = inject("holdfast");
    const context = await (isIsolated ? newContext(as, url?.startsWith("https:")) : sharedContext(as));
    const dashboard = new Dashboard(await context.newPage(), isIsolated ? context : undefined, url ?? shared.url);
    dashboard.page.setDefaultTimeout(60_000);
    dashboard.recordErrors();
    await dashboard.show(scheme, screen);
    return dashboard;
  }

  /** Opens a page of the dashboard and waits until it has loaded. */
  async open(path: string): Promise<void> {
    await this.page.goto(this.url + path);
    await this.loaded();
  }

  /** Goes to a page as a link does, without loading the dashboard again. */
  async follow(path: string): Promise<void> {
    await this.page.evaluate((to) => {
      history.pushState(null, "", to);
      dispatchEvent(new PopStateEvent("popstate"));
    }, path);
    await this.loaded();
  }

  async loaded(): Promise<void> {
    await this.page.locator("h1").first().waitFor();
    await this.page.waitForFunction(() => document.querySelector('[aria-label^="Loading "]') === null);
  }

  /** Changes the colour scheme and the size of the window; the page stays open. */
  async show(scheme: Scheme, screen: Screen): Promise<void> {
    // Each of the two computes all styles again.
    if (scheme !== this.scheme) await this.page.emulateMedia({ colorScheme: scheme, reducedMotion: "reduce" });
    if (screen !== this.screen) await this.page.setViewportSize(screens[screen]);
    // The page learns of both with its next frame, and then renders again.
    if (this.scheme !== undefined) await this.page.waitForFunction(isShown, { scheme, width: screens[screen].width });
    this.scheme = scheme;
    this.screen = screen;
  }

  /** Saves a screenshot beside the other output of the tests. */
  async screenshot(name: string): Promise<void> {
    const folder = process.env.SCREENS;
    if (folder === undefined) return;
    mkdirSync(folder, { recursive: true });
    const width = await this.page.evaluate(() => document.documentElement.scrollWidth);
    await this.page.screenshot({ path: join(folder, `${name}.jpg`), quality: 90, fullPage: true, clip: { x: 0, y: 0, width, height: longestScreenshot } });
  }

  /** Accessibility violations rated serious or critical, one line each. */
  async accessibilityViolations(): Promise<string[]> {
    if (!(await this.page.evaluate(() => "axe" in window))) await this.page.evaluate(axe);
    // The rule "region" takes long, and its violations are moderate. Nothing here needs the style sheets, which are loaded again otherwise.
    const found = await this.page.evaluate<Violation[]>(`axe.run(document, { resultTypes: ["violations"], runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"], rules: { region: { enabled: false } }, preload: false }).then((result) => result.violations)`);
    return found
      .filter(({ impact }) => impact === "serious" || impact === "critical")
      .map(({ id, help, nodes }) => `${id}: ${help}: ${nodes.map(({ html, failureSummary }) => `${html} ${failureSummary}`).join(" | ")}`);
  }

  /** Whether the page is wider than the window, so that one has to scroll sideways. */
  overflows(): Promise<boolean> {
    return this.page.evaluate(() => document.documentElement.scrollWidth > document.documentElement.clientWidth);
  }

  async close(): Promise<void> {
    await (this.ownContext ?? this.page).close();
  }

  private recordErrors(): void {
    this.page.on("pageerror", (error) => this.browserErrors.push(`error: ${error.message}`));
    this.page.on("console", (message) => {
      // The browser itself reports every response that is not a success; tests that cause some assert what they expect.
      if (message.type() === "error" && !message.text().startsWith("Failed to load resource")) this.browserErrors.push(`console: ${message.text()}`);
    });
    this.page.on("request", (request) => {
      const { origin, protocol } = new URL(request.url());
      if (origin !== this.url && protocol !== "data:" && protocol !== "blob:") this.browserErrors.push(`another host: ${request.url()}`);
    });
  }
}

function isShown({ scheme, width }: { readonly scheme: Scheme; readonly width: number }): boolean {
  const shown = document.documentElement.dataset.mantineColorScheme;
  return location.href === "about:blank" || (shown === scheme && innerWidth === width);
}

function sharedContext(as: "admin" | "viewer" | "nobody"): Promise<BrowserContext> {
  const context = sharedContexts.get(as) ?? newContext(as);
  sharedContexts.set(as, context);
  return context;
}

async function newContext(as: "admin" | "viewer" | "nobody", ignoreHTTPSErrors = false): Promise<BrowserContext> {
  const shared = inject("holdfast");
  browser ??= chromium.connect(shared.browser);
  const context = await (await browser).newContext({ ignoreHTTPSErrors });
  if (as !== "nobody") await context.addCookies([{ name: "session", value: shared[as], url: shared.url, httpOnly: true, sameSite: "Strict" }]);
  await context.addInitScript(() => {
    document.addEventListener("securitypolicyviolation", ({ violatedDirective, blockedURI, sourceFile, lineNumber, columnNumber, sample }) =>
      console.error(`the content policy stopped ${violatedDirective} ${blockedURI} of ${sourceFile}:${lineNumber}:${columnNumber} ${sample}`),
    );
  });
  return context;
}
