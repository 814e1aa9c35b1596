/** What `stats` advises about docs changes and flakes. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { summarize } from "../../../src/landing/reports/costs/summary.ts";
import { container } from "../shared-tasks/steps.ts";
import { withWorld } from "../submit/world.ts";

test("stats counts the tasks that paths would spare a slow check, and advises a retry for costly flakes", () =>
  withWorld(async ({ ada, ben, server }) => {
    await ada(`printf '\\t@sleep 5\\n' >> Makefile; save Slow; git push -q
      save Guide guide.md; agentq submit --no-wait; save Mixed more.md data; agentq submit`);
    const text = await ben(`${container("new", `${server.url}/origin.git`)}; agentq stats`);
    assert.match(text, /^1 of the last 2 tasks changed only docs.*\n.*"unchecked" in agentq.json/m);
    await ada(`agentq start; sed -i 's|"make test"|&, "paths": ["**", "!*.md"]|' agentq.json
      save Paths; git push -q origin HEAD:main`);
    const stats = await ada.json("stats");
    assert.equal(stats.docsOnly, undefined);

    for (const [count, tasks, isAdvised] of [[1, 2, false], [2, 40, true], [2, 41, false]]) {
      const flaky = [{ command: "make test", count }];
      const { findings } = summarize({
        ...stats,
        flaky,
        timeToLand: { ...stats.timeToLand, tasks },
      });
      assert.equal(findings[0].notes.join().includes("let the test runner retry"), isAdvised);
    }
  }));
