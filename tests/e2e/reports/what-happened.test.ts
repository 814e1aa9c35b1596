/** `log`, `status`, `stats` and `report` tell a repair from a refusal, a check from a wait, and a machine from a clone. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { binary, makeAgent, run, runJson } from "../harness/agent.ts";
import { makeOrigin, pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { SUBMIT } from "../shared-tasks/steps.ts";
import { withWorld } from "../submit/world.ts";
import { writeHistory } from "./history.ts";

const MINUTE = 60_000;
const at = (minutes) => Date.UTC(2026, 0, 1) + minutes * MINUTE;
const resultsIn = (log) =>
  log.trim().split("\n").map((line) => line.split("\t")[2].replace(/ \w{12}$/, ""));

/** A ticket that was submitted at minute 0, and landed after a run of its own. */
function landing(started, passed, recorded, machine, more = {}) {
  const [startedAt, commit] = [at(started), "0".repeat(40)];
  return {
    reason: "landed",
    submittedAt: at(0),
    startedAt,
    endedAt: at(recorded),
    verify: { cmd: "make", exit: 0, ms: 1 },
    run: { id: `r${started}`, machine, commit, startedAt, endedAt: at(passed) },
    runs: 1,
    ...more,
  };
}

function readerOf(tickets, lock = null) {
  const origin = makeOrigin();
  writeHistory(origin, tickets, lock);
  return makeAgent(origin);
}

scenario(
  "a ticket that makes way for a repair is not called refused",
  () =>
    withWorld(async ({ ada, ben }) => {
      await ada(`save One one; ${SUBMIT}; save Two two; ${SUBMIT}; agentq reopen 0`);
      assert.match(await ben("agentq stats"), /^Tickets now: .*withdrawn$/m);
      await ben("agentq land");
      assert.equal(resultsIn(await ben("agentq log")).at(-1), "withdrawn for a repair");

      await ada("echo better > one; agentq submit; agentq wait");
      assert.deepEqual(resultsIn(await ben("agentq log")), [
        "landed",
        "landed",
        "replaced by ticket 3",
        "replaced by ticket 2",
      ]);
      assert.doesNotMatch(
        await ben("agentq log --long; agentq log --since 1h; agentq stats"),
        /cancelled/,
      );
      const { outcome, reason, replacedBy } = JSON.parse(
        (await ben("agentq log --json")).trim().split("\n").at(-1),
      );
      assert.deepEqual([outcome, reason, replacedBy], ["refused", "cancelled", 2]);

      await ben(`save Three three; ${SUBMIT}; agentq cancel 4; agentq land`);
      assert.match(await ben("agentq log -n 1"), /^4\t\w+\trefused: cancelled\t/m);
      await ben("agentq reopen 4 --revive; echo better > three; agentq submit");
      assert.match(await ben("agentq log -n 2"), /^4\t\w+\trefused: cancelled\t/m);
      assert.match(
        await ben("agentq stats"),
        /3 landed, 1 refused, 2 replaced,[^]* 1 {2}cancelled$/m,
      );
      const { refused, refusals } = await ben.json("stats");
      assert.deepEqual([refused, refusals], [3, [{ reason: "cancelled", count: 2, withdrawn: 1 }, {
        reason: "contains a cancelled ticket",
        count: 1,
        withdrawn: 1,
      }]]);
      await ben("agentq report --out ~/report.html");
      const page = readFileSync(join(ben.home, "report.html"), "utf8");
      assert.deepEqual(page.match(/(?<=class="result (?:refused|withdrawn)">)\w+/g), [
        "cancelled",
        "replaced",
        "replaced",
      ]);
    }),
);

test("a check's duration leaves out the wait for its result", async () => {
  const reader = readerOf([landing(1, 3, 30, "laptop")]);
  assert.equal((await runJson(reader, ["stats"])).durationMs.median, 2 * MINUTE);
  assert.equal((await runJson(reader, ["status"])).typicalDurationMs, 2 * MINUTE);
  assert.match((await run(reader, ["log", "--long"])).stdout, / 30m 00s +2m 00s /);
  const { path } = await runJson(reader, ["report", "--out", "report.html"]);
  assert.match(readFileSync(path, "utf8"), /Took 2m 00s/);
});

test("the usual time counts only runs of a check", async () => {
  const usual = async (...tickets) =>
    (await runJson(readerOf(tickets), ["status"])).typicalDurationMs;
  const unchecked = (more) => landing(3, 3, 3, "laptop", { verify: null, run: undefined, ...more });
  assert.equal(await usual(landing(1, 3, 3, "laptop"), unchecked()), 2 * MINUTE);
  assert.equal(await usual(unchecked({ recent: { runMs: MINUTE, failureRate: 0 } })), MINUTE);
  assert.equal(await usual(unchecked()), null);
});

test("a short span has no hourly rate, except in the JSON", async () => {
  const [brief, long] = [2, 30].map((end) => readerOf([landing(1, 2, end, "laptop")]));
  assert.doesNotMatch((await run(brief, ["stats"])).stdout, /per hour/);
  assert.equal((await runJson(brief, ["stats"])).landedPerHour, 30);
  assert.match((await run(long, ["stats"])).stdout, /^Throughput: +2 landed per hour$/m);
});

test("a probe is no run, but explains a wait", async () => {
  const probe = {
    machine: "laptop",
    first: 0,
    control: false,
    passed: false,
    startedAt: at(0),
    endedAt: at(3),
  };
  const reader = readerOf([landing(4, 6, 6, "laptop", { probes: [probe] })]);
  const { runs, failedRuns, timeToLand } = await runJson(reader, ["stats"]);
  assert.deepEqual([runs, failedRuns.count, timeToLand.waitedMs.withoutRun], [1, 0, MINUTE]);
});

test("the clones and the processes of a machine go by its one name", async () => {
  const now = Date.now();
  const running = { first: 2, last: 2, machine: "my-laptop-0123abcd", startedAt: now, at: now };
  const reader = readerOf(
    [landing(0, 1, 1, running.machine), landing(2, 3, 3, "my-laptop-4567cdef"), {
      submittedAt: at(4),
    }],
    { holder: "my-laptop.example.com-4182-9b1d03c7e2aa", at: now, agentq: { running } },
  );
  assert.match(
    (await run(reader, ["status"])).stdout,
    /^lander: process 4182 on my-laptop \(.*\nchecking: task 2 on my-laptop for /m,
  );
  assert.equal((await runJson(reader, ["status"])).runs[0].machine, running.machine);
  assert.match((await run(reader, ["show", "0"])).stdout, /^checked on: my-laptop$/m);
  const { path } = await runJson(reader, ["report", "--out", "report.html"]);
  assert.deepEqual(readFileSync(path, "utf8").match(/Runs on [^<]*/g), ["Runs on my-laptop"]);
});

scenario(
  "status says that the worktree is behind, until its hint is followed",
  () =>
    withWorld(async ({ ada, ben, server }) => {
      assert.doesNotMatch(await ada("agentq status"), /behind/);
      await ben("save One one; agentq submit; git push -q origin HEAD:release");
      const [, hint] = /^This worktree is behind main\. .*(agentq .*)$/m.exec(
        await ada("agentq status"),
      );
      await ada("git fetch -q");
      assert.equal((await ada.json("status")).behind, true);
      for (const flags of ["--branch release", `--remote ${server.url}/origin.git`]) {
        assert.doesNotMatch(await ada(`agentq status ${flags}`), /behind/);
      }
      assert.doesNotMatch(await ada(`${hint} --quiet; save Two two; agentq status`), /behind/);
      await ben("save Three three; agentq submit");
      assert.match(await ada(`${SUBMIT}; agentq status`), /^This worktree is behind main\.$/m);
    }),
);

scenario("a cached status notices that the worktree has caught up", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  pushOutside(origin, { outside: "1\n" });
  git(agent.dir, "fetch");
  for (const [commit, behind] of [["HEAD", true], ["origin/main", undefined], ["HEAD~", true]]) {
    git(agent.dir, "reset", "--hard", commit);
    // The third call is answered from the cache.
    for (let call = 0; call < 3; call++) {
      assert.equal((await runJson(agent, ["status"], 0, { binary: binary() })).behind, behind);
    }
  }
});
