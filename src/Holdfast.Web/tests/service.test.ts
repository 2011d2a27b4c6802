import { readFileSync, writeFileSync } from "node:fs";
import { it } from "vitest";
import { dashboardPerTest } from "./support/dashboards";
import { MailCatcher } from "./support/MailCatcher";
import { Walk } from "./support/Walk";
import { backUp, recover } from "./support/walks";

// tests/scripts/long-dashboard-service.sh runs this in the network of each of its two machines.
const { SERVICE_WALK: name, SETUP_CODE: code = "", SHEET: sheet = "" } = process.env;
const openDashboard = dashboardPerTest();

it(`${name ?? ""} with the service, without a command [D6]`, async () => {
  const walk = new Walk(await openDashboard({ as: "nobody", url: "http://127.0.0.1:8080" }));
  if (name === "recovery") return recover(walk, code, "/home/ada", readFileSync(sheet, "utf8"));
  const mail = await MailCatcher.start();
  writeFileSync(sheet, await backUp(walk, code, "/home/ada", "http://127.0.0.1:9000", mail));
  mail.stop();
});
