import type { Locator } from "playwright-core";
import { expect } from "vitest";
import type { Dashboard } from "./Dashboard";
import { isLong } from "./lanes";
import { password } from "./sampleDaemon";

/** Somebody's way through the dashboard, whose clicks are counted. Typing is not. */
export class Walk {
  readonly clicks: string[] = [];

  constructor(readonly dashboard: Dashboard) {}

  async click(target: Locator): Promise<void> {
    await target.click();
    this.clicks.push(target.toString());
  }

  button(name: string): Locator {
    return this.dashboard.page.getByRole("button", { name, exact: true });
  }

  link(name: string | RegExp): Locator {
    return this.dashboard.page.getByRole("link", { name });
  }

  /** Fills fields by their labels. */
  async type(fields: Readonly<Record<string, string>>): Promise<void> {
    for (const [label, text] of Object.entries(fields))
      await this.dashboard.page.getByLabel(label, { exact: true }).fill(text);
  }

  /** Chooses from a list, which takes two clicks. */
  async choose(label: string, value: string): Promise<void> {
    await this.dashboard.page.getByLabel(label, { exact: true }).selectOption(value);
    this.clicks.push(label, value);
  }

  /** Chooses a file, which takes a click on the field and one in the browser's dialog. */
  async upload(label: string, content: string): Promise<void> {
    const { page } = this.dashboard;
    const [chooser] = await Promise.all([page.waitForEvent("filechooser"), this.click(page.getByLabel(label))]);
    await chooser.setFiles({ name: "sheet.txt", mimeType: "text/plain", buffer: Buffer.from(content) });
    this.clicks.push("the file");
  }

  /** Follows the link that the installation shows, and creates the first account. */
  async setUp(code: string): Promise<void> {
    const { page } = this.dashboard;
    await this.dashboard.open(`/setup#${code}`);
    this.clicks.push("the setup link");
    await page.evaluate(() => {
      const report = () => document.title.startsWith("Page not found") && console.error("a wrong page was shown");
      new MutationObserver(report).observe(document.head, { subtree: true, childList: true });
    });
    await this.type({ Password: password, "Confirm password": password });
    await this.click(this.button("Create account"));
    await page.getByRole("heading", { name: "Get started" }).waitFor();
  }

  async signIn(path: string): Promise<void> {
    await this.dashboard.open(path);
    await this.type({ Name: "ada", Password: password });
    await this.click(this.button("Sign in"));
  }

  /** Checks layout and accessibility of the page; in the long lane in both colour schemes and widths. */
  async look(name: string): Promise<void> {
    const others = [
      ["dark", "wide"],
      ["dark", "narrow"],
      ["light", "narrow"],
    ] as const;
    await this.dashboard.loaded();
    for (const [scheme, screen] of [...(isLong ? others : []), ["light", "wide"] as const]) {
      await this.dashboard.show(scheme, screen);
      await this.dashboard.screenshot(`${name}-${scheme}-${screen}`);
      expect(await this.dashboard.overflows(), name).toBe(false);
      if ((scheme === "light") === (screen === "wide"))
        expect(await this.dashboard.accessibilityViolations(), name).toEqual([]);
    }
  }

  end(mostClicks: number): void {
    console.error(`${this.clicks.length} clicks of at most ${mostClicks}`);
    expect(this.clicks.length, this.clicks.join(" → ")).toBeLessThanOrEqual(mostClicks);
    expect(this.dashboard.browserErrors).toEqual([]);
  }
}
