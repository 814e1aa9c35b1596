/** Redraws docs/report.png from a generated queue. Run ./compile.sh, then this file with Bun. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { launchChromium } from "./browser.ts";
import { fleetHistory, writeHistory } from "./history.ts";

const origin = makeOrigin();
const now = Date.now();
const tickets = fleetHistory(425, now);
const first = tickets.findIndex((ticket) => !("reason" in ticket));
const running = { first, last: first + 1, machine: "runner-b", startedAt: now - 150_000, at: now };
const failed = tickets.findLast(({ reason }) => reason === "verify command failed");
const retriedAt = failed.startedAt + 100_000;
const firstRun = {
  machine: failed.run.machine,
  first: tickets.indexOf(failed),
  control: false,
  passed: false,
  startedAt: failed.startedAt,
  endedAt: retriedAt,
};
Object.assign(failed, { task: "t31-a", otherRuns: [firstRun], startedAt: retriedAt });
Object.assign(tickets.findLast(({ reason }) => reason === "merge refused"), {
  task: "t28-b",
  subject: "Drop the coupons table",
  reason: "needs approval",
  files: ["migrations/0042_drop_coupons.sql"],
});
// Each earlier refusal is repaired by a later ticket.
for (const [number, ticket] of tickets.entries()) {
  ticket.number ??= number;
  if (ticket.flaky?.length) ticket.flakyTests = ["checkout keeps the cart after a login"];
  if (!ticket.reason || ticket.reason === "landed" || ticket.task) continue;
  const repair = tickets.find((one) =>
    one.reason === "landed" && one.submittedAt > ticket.endedAt + 120_000 &&
    one.number === undefined
  );
  if (repair) Object.assign(repair, { number, subject: ticket.subject, author: ticket.author });
}
for (const ticket of tickets) ticket.task ??= `t${ticket.number + 1}-c`;
writeHistory(origin, tickets, { holder: "runner-b", at: now, agentq: { running } });
const { path, stats } = await runJson(makeAgent(origin), ["report", "--out", "report.html"]);
const browser = await launchChromium();
try {
  const page = await browser.newPage({ viewport: { width: 1200, height: 1060 } });
  const html = readFileSync(path, "utf8");
  await page.setContent(html.replace(stats.url, "https://git.example.com/shop.git"));
  await page.screenshot({ path: join(import.meta.dirname, "../../../docs/report.png") });
} finally {
  await browser.close();
}
