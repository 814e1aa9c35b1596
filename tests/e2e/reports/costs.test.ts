/** The owner can see where the time goes, and what a running check is doing. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { describeResult } from "../../../cli/output/landing.ts";
import { describeStatus } from "../../../cli/output/status.ts";
import { slowRunAhead, timeLeft } from "../../../src/landing/reports/estimate.ts";
import { statsDocument } from "../../../src/landing/reports/documents/schemas.ts";
import { git, tempDir, write } from "../../helpers/git.ts";
import { makeAgent, run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { FIX, hintAfter, SUBMIT } from "../shared-tasks/steps.ts";
import { withWorld } from "../submit/world.ts";
import { writeHistory } from "./history.ts";

const SECRET = "hunter2-is-no-good-password";
const LAND = `DEPLOY_TOKEN=${SECRET} agentq land --lease-ttl 60`;
const until = (condition) => `for _ in $(seq 1200); do ${condition} && break; sleep 0.1; done`;
const sum = (values) => values.reduce((a, b) => a + b, 0);

/** Wraps the project's build in a script, which keeps its own files in the returned directory. */
async function useCheck({ ada, ben }, script) {
  const dir = tempDir();
  write(dir, "check", `D=${dir}\n${script}\n`);
  await ada(`printf 'test:\\n\\t@sh ${dir}/check\\n' > Makefile; save Old README.md; git push -q`);
  await ben("git pull -q");
  return dir;
}

/** It logs each finished run. The second run with the bad task hangs, so that its agent reopens it early. */
const DAY = `
if ! cc -o app *.c; then
  if test -e $D/failed; then touch $D/hangs; sleep 100; fi
  touch $D/failed; echo failed >> $D/log; exit 1
fi
if test -e racy && mkdir $D/once; then
  echo "not ok 1 - logs in with ${SECRET}"; echo failed >> $D/log; exit 1
fi
echo passed >> $D/log`;

test("stats names the bad task, the flaky test and the contested file of a day", () =>
  withWorld(async (world) => {
    const { ada, ben, origin, server } = world;
    const dir = await useCheck(world, DAY);
    await ada(
      `save Pears README.md; agentq submit; save Search one.c; ${SUBMIT}; save Two two; ${SUBMIT}`,
    );
    const lander = ben.start(LAND);
    await ada(`${until(`test -e ${dir}/hangs`)}; agentq reopen 1`);
    await lander.done;
    await ada(`${FIX}; ${SUBMIT}; agentq wait; save Racy racy; ${SUBMIT}; ${LAND}`);
    await ben("save Plums README.md; agentq submit", 1);
    await ben("agentq reopen 6; sed -i '/^[<=>]/d' README.md; agentq submit");

    const stats = statsDocument.parse(await ada.json("stats"));
    const log = readFileSync(join(dir, "log"), "utf8");
    assert.equal(stats.runs, log.match(/\n/g).length);
    assert.equal(stats.failedRuns.count, log.match(/failed/g).length);
    assert.equal(sum(Object.values(stats.timeToLand.sharesMs)), stats.timeToLand.totalMs);
    const elsewhere =
      `cd; AGENTQ_STATE=~/new agentq stats --json --remote ${server.url}/origin.git`;
    assert.deepEqual(JSON.parse(await ben(elsewhere)), stats);

    const text = await ada("agentq stats");
    assert.match(text, /^5 tasks landed, in a median time of .*\.\nThe slowest was task \d/);
    assert.equal(sum(text.match(/\d+(?=% )/g).map(Number)), 100);
    assert.match(text, /earlier attempts and repairs \(3 tasks\)/);
    assert.match(
      text,
      /^2 runs failed\.\n {2}1 of them included task 1 "Search"\.\n {2}.* to fail in "make test"\.$/m,
    );
    assert.match(text, /Tests to repair: logs in with … \(1\)/);
    assert.match(text, /^README\.md caused the only conflict\.\n.*"keepBoth"/m);
    assert.doesNotMatch(text, /not recorded/i);
    assert.match(await ben("agentq show 5"), /flaky tests: logs in with …/);
    const page = await ada("agentq report --out ~/report.html; cat ~/report.html");
    assert.match(
      page,
      /id="summary"><p><b>5 tasks landed[^]*class="shares"[^]*Tickets 1–2, failed/,
    );

    assert.match(page, /<summary>README\.md caused the only conflict\.<\/summary><p[^>]*>If such/);
    assert.doesNotMatch(page, /--include|--set-aside/);

    assert.ok(!git(origin, "log", "--all").includes(SECRET));
    await ada("agentq pause; agentq purge --apply");
    assert.doesNotMatch(git(origin, "log", "--all"), /logs in with|"command":/);
  }));

test("a period counts a task from its first submit, and says what was not recorded", async () => {
  const [origin, now] = [makeOrigin(), Date.now()];
  const ago = (minutes) => now - minutes * 60_000;
  const times = (...all) => ({
    submittedAt: ago(all[0]),
    startedAt: ago(all[1]),
    endedAt: ago(all[2]),
  });
  const verify = { cmd: "make", exit: 0, ms: 4 * 60_000 };
  writeHistory(origin, [
    { client: "weave", reason: "landed", ...times(400, 400, 390) },
    { number: 1, reason: "cancelled", ...times(110, 100, 100) },
    { number: 1, reason: "landed", verify, ...times(20, 15, 10) },
  ]);
  const agent = makeAgent(origin);
  const { tickets, timeToLand } = await runJson(agent, ["stats", "--since", "1h"]);
  assert.deepEqual([tickets, timeToLand.medianMs], [1, 100 * 60_000]);
  assert.deepEqual(Object.values(timeToLand.sharesMs).map((ms) => ms / 60_000), [90, 5, 4, 1, 0]);
  assert.match(
    (await run(agent, ["stats"])).stdout,
    /9% {2}not recorded[^]*Not recorded: the runs of 2 tickets/,
  );
  assert.match(
    (await run(agent, ["stats", "--since", "1m"])).stdout,
    /no ticket has a result in this period/,
  );
  assert.equal((await runJson(agent, ["stats", "--since", "noon"], 64)).error.code, "usage");
});

test("stats says how many of the conflicts a file caused", async () => {
  async function statsWith(...conflicts: string[][]): Promise<string> {
    const [origin, at] = [makeOrigin(), Date.now()];
    const refusal = { reason: "merge refused", submittedAt: at, startedAt: at, endedAt: at };
    writeHistory(origin, conflicts.map((files) => ({ ...refusal, files })));
    return (await run(makeAgent(origin), ["stats"])).stdout;
  }
  assert.match(await statsWith(["a"], ["a"]), /^a caused all 2 conflicts\.$/m);
  assert.match(
    await statsWith(["a"], ["b"], ["b"]),
    /^b caused 2 of the 3 conflicts\.\n {2}1 of them involved a\.$/m,
  );
  assert.match(await statsWith([]), /^1 ticket had a conflict\.$/m);
});

test("a run that takes much longer than usual can be read", () =>
  withWorld(async (world) => {
    const { ada, ben } = world;
    const hang = `echo "connecting with ${SECRET}"; ${until("test -e $D/go")}`;
    const dir = await useCheck(world, `if test -e slow; then ${hang}; fi; cc -o app *.c`);
    await ada(`save One one; agentq submit; save Slow slow; ${SUBMIT}`);
    const lander = ada.start(LAND);
    try {
      await ada(until("agentq show 1 --log | grep -q connecting"));
      const status = await ada.json("status");
      const { startedAt } = status.runs[0];
      assert.doesNotMatch(describeStatus(status, startedAt), /usual/);
      const later = startedAt + 3600_000;
      const text = describeStatus(status, later);
      assert.match(text, /for 1h 00m, much longer than the usual/);
      assert.doesNotMatch(text, /soon| left/);
      const command = hintAfter("its output so far", text);
      assert.match(await ada(command), /^connecting with …$/m);
      assert.match(await ben(command), /no result yet/);

      const result = await ada.json("wait 1 --wait-timeout 0");
      const waited = describeResult({ ...result, slowRun: slowRunAhead(status, 1, later) });
      assert.equal(hintAfter("its output so far", waited), command);
    } finally {
      write(dir, "go", "");
      await lander.done;
    }
  }));

test("an estimate counts from the start of the task's own run", () => {
  const runs = [0, 50].map((startedAt, ticket) => ({ first: ticket, last: ticket, startedAt }));
  const left = (ticket) => timeLeft({ runs, typicalDurationMs: 60 }, ticket, 60, 55);
  assert.deepEqual([left(0), left(1)], [5, 55]);
});
