/** The report in a real browser, and `log --since`. */
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { makeAgent, run } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { launchChromium } from "../reports/browser.ts";
import { writeHistory } from "../reports/history.ts";
import { withReview } from "./helpers.ts";

scenario(
  "the report starts with what needs a person, and draws a bisection",
  () =>
    withReview(async ({ ada, ben }) => {
      const submit = (title, file) =>
        `git reset -q --hard origin/main; save '${title}' ${file}; agentq submit`;
      for (const file of ["a", "bad.c", "c", "d"]) {
        await ada(`${submit(`Add ${file}`, file)} --no-wait`);
      }
      await ada("agentq land");
      await ada(submit("<img src=x> table", "db/new"), 1);
      await ben("git pull -q; save 'Break it' broken.c; git push -q");
      await ada(submit("Add e", "e"), 1);
      const { path } = await ben.json("report --out ~/report.html");

      const browser = await launchChromium();
      try {
        const page = await browser.newPage({ bypassCSP: true });
        await page.goto(pathToFileURL(path).href);
        const texts = (selector) => page.locator(selector).allInnerTexts();
        assert.deepEqual((await texts("h2")).slice(0, 4), [
          "The branch fails its own checks",
          "Waiting for approval: 1",
          "Refused and not repaired: 2",
          "Commits that bypassed the queue: 1",
        ]);
        assert.match(
          (await texts("#broken"))[0],
          /The agent of ticket 5 \(.+\) was asked to repair it/,
        );
        assert.deepEqual((await texts("#approvals span")).slice(0, 3), [
          "<img src=x> table",
          "ada · task 4",
          "db/new",
        ]);
        assert.deepEqual(await texts(".task code"), [
          "agentq approve 4",
          "agentq show 5",
          "agentq show 1",
        ]);
        for (const row of [".machine", "#ticket-0", "#ticket-3"]) {
          assert.ok(
            await page.locator(`${row} .search[title^="Tickets 0–3, failed"]`).isVisible(),
            row,
          );
        }
      } finally {
        await browser.close();
      }
    }),
);

scenario(
  "log --since lists a whole period, also behind a result that came out of turn",
  async () => {
    const origin = makeOrigin();
    const ended = (hours, more) => {
      const at = Date.now() - hours * 3_600_000;
      return { reason: "landed", submittedAt: at, startedAt: at, endedAt: at, ...more };
    };
    writeHistory(origin, [
      ended(40),
      ended(11),
      ended(14, { overtook: 1 }),
      ...Array(25).fill(ended(1)),
    ]);
    const agent = makeAgent(origin);
    const log = (...args) => run(agent, ["log", "--since", ...args]);
    const count = async (...args) => (await log(...args)).stdout.split("\n").length - 1;
    assert.deepEqual([
      await count("30m"),
      await count("12h"),
      await count("2d"),
      await count("2d", "-n", "3"),
    ], [0, 26, 28, 3]);
    for (const args of [["12"], ["yesterday"], ["1h", "--follow"]]) {
      assert.equal(
        (await log(...args)).status,
        64,
      );
    }
  },
);
