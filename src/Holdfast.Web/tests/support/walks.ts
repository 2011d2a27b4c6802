import { expect } from "vitest";
import type { MailCatcher } from "./MailCatcher";
import type { Walk } from "./Walk";

const secret = "SKTESTSECRET";

/** From the setup link to an encrypted backup in the bucket "copies", with mail on failure. Returns the recovery sheet. */
export async function backUp(
  walk: Walk,
  code: string,
  home: string,
  address: string,
  mail: MailCatcher,
): Promise<string> {
  const { page } = walk.dashboard;
  await walk.setUp(code);
  await walk.look("first-page");
  await walk.click(walk.link("Start a backup"));

  await walk.type({ Folder: home });
  await walk.click(page.getByRole("group", { name: "Your copies" }).getByText("S3 bucket"));
  await walk.choose("Provider", "other");
  await walk.type({ "Address of the server": address, Bucket: "copies", "Access key": "AKTEST", "Secret key": secret });
  expect(await page.getByLabel("Encrypt the copies").isChecked()).toBe(true);
  await walk.look("guide-places");
  await walk.click(walk.button("Continue"));

  await walk.click(page.getByLabel("Send an email when something fails"));
  await walk.type({ "Send to": "ada@example.org", "Mail server": "127.0.0.1", Port: String(mail.port) });
  await walk.look("guide-schedule");
  await walk.click(walk.button("Preview"));

  await page.getByText(/^Copies \d+ files/).waitFor();
  await walk.click(walk.button("Send a test email"));
  await page.getByText("Sent", { exact: true }).waitFor();
  expect(mail.messages.join()).toContain("ada@example.org");
  const [download] = await Promise.all([page.waitForEvent("download"), walk.click(walk.button("Download the sheet"))]);
  let sheet = "";
  for await (const piece of await download.createReadStream()) sheet += String(piece);
  const [third = "", last = ""] = sheet.trim().split("\n").slice(-2);
  await walk.type({ "Last line of the sheet": third });
  expect(await walk.button("Save and start").isDisabled()).toBe(true);
  await walk.type({ "Last line of the sheet": last });
  for (const hidden of [secret, last]) expect(await page.locator("body").innerText()).not.toContain(hidden);
  await walk.look("guide-sheet");
  await page.emulateMedia({ media: "print" });
  await walk.dashboard.screenshot("guide-printed");
  expect((await page.locator("body").innerText()).trim()).toBe(sheet.trim());
  await page.emulateMedia({ media: "screen" });
  await walk.click(walk.button("Save and start"));
  await page.getByRole("table", { name: "Runs" }).getByText("Succeeded").first().waitFor();
  walk.end(12);
  return sheet;
}

/** From the setup link of another machine to the restored home of ada, and a healthy job. */
export async function recover(walk: Walk, code: string, home: string, sheet: string): Promise<void> {
  const { page } = walk.dashboard;
  await walk.setUp(code);
  await walk.click(walk.link("I have a backup"));

  await walk.upload("Choose the sheet", sheet);
  await page.getByLabel("Bucket", { exact: true }).waitFor();
  await walk.look("recover-place");
  await walk.click(walk.button("Open the backup"));
  expect(await page.getByLabel("Restore ada to", { exact: true }).inputValue()).toBe(home);
  await walk.look("recover-snapshot");
  await walk.click(walk.button("Restore"));
  await page.getByText("Your files are back").waitFor();
  await walk.look("recover-done");

  await walk.click(walk.link("Go to overview"));
  await page.getByText("2 jobs healthy").waitFor();
  await walk.dashboard.loaded();
  await walk.dashboard.screenshot("recovered-overview");
  walk.end(10);
}
