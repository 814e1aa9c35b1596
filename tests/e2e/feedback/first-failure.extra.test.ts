/** An author hears of a ticket's first failure while its retry still runs. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { initialSettings } from "../../../src/landing/setup/init/initial-settings.ts";
import { tempDir, write } from "../../helpers/git.ts";
import { makeAgent, run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";
import { untilWaitersEnd } from "../harness/waiters.ts";
import { duePath, makeDue, notice, startHook } from "../hook/call.ts";

const FAILURE = "not ok 7 - totals";
const OFFER = "If task 0 caused that failure, you can repair it now: agentq reopen 0";
const NOTICE =
  'task 0 "Add flaky" has failed a check. That is unconfirmed, so it may still land. ' +
  "`agentq status` shows the output. If the task is the cause, `agentq reopen 0` begins the repair now.";

/** Task 0 has failed once. Its retry passes after `release`. */
async function withRetry(body) {
  const marks = tempDir();
  const check = `test -e flaky || exit 0; cd ${marks}
    test -e failed || { touch failed; sleep 2.1; echo '${FAILURE}'; exit 1; }
    until test -e go; do sleep 0.1; done`;
  const settings = initialSettings({ verify: [{ run: "sh check.sh" }] }, null, false);
  const ada = makeAgent(
    makeOrigin({ files: { "agentq.json": JSON.stringify(settings), "check.sh": check } }),
  );
  const release = () => write(marks, "go", "");
  write(ada.dir, "flaky", "");
  await runJson(ada, ["submit", "-m", "Add flaky", "--background"]);
  try {
    await until("the waiter's record", () => fs.statSync(duePath(ada)).mtimeMs === 1000);
    await body(ada, release);
  } finally {
    release();
    await untilWaitersEnd(ada.env.HOME);
  }
}

scenario(
  "the hook tells once, and the repair lands while the retry is held",
  () =>
    withRetry(async (ada) => {
      assert.equal(await notice(ada), `agentq: ${NOTICE}`);
      makeDue(ada);
      assert.equal(await notice(ada), undefined);
      assert.ok((await run(ada, ["status"])).stdout.includes(FAILURE));
      assert.ok((await run(ada, ["reopen", "0"])).stdout.includes(`not confirmed:\n  ${FAILURE}`));
      fs.renameSync(join(ada.dir, "flaky"), join(ada.dir, "steady"));
      await runJson(ada, ["submit", "--background"]);
      assert.equal((await runJson(ada, ["wait"])).outcome, "done");
    }),
);

scenario(
  "the hook says nothing about a flake that has landed",
  () =>
    withRetry(async (ada, release) => {
      release();
      await untilWaitersEnd(ada.env.HOME);
      assert.equal(await notice(ada), undefined);
      assert.equal((await runJson(ada, ["wait"])).outcome, "done");
    }),
);

for (const words of [["wait"], ["wait", "0"]]) {
  scenario(
    `${words.join(" ")} with a timeout exits 3 once, and the flake lands`,
    () =>
      withRetry(async (ada, release) => {
        const wait = () => run(ada, [...words, "--wait-timeout", "600"]);
        const { status, stdout } = await wait();
        assert.deepEqual([status, stdout.includes(FAILURE), stdout.includes(OFFER)], [
          3,
          true,
          true,
        ]);
        assert.equal(await notice(ada), undefined);
        const second = wait();
        release();
        assert.equal((await second).status, 0);
      }),
  );
}

scenario("the next submit tells of it, and still succeeds", () =>
  withRetry(async (ada) => {
    write(ada.dir, "second", "");
    const { warnings } = await runJson(ada, ["submit", "-m", "Add second", "--no-wait"]);
    assert.deepEqual(warnings, [NOTICE]);
    write(ada.dir, "third", "");
    const third = await runJson(ada, ["submit", "-m", "Add third", "--background"]);
    assert.deepEqual([third.advice, third.command], [[OFFER], undefined]);
    assert.ok(third.unconfirmedFailure.report.includes(FAILURE));
  }));

scenario("hook --wait sends the agent back with the output", () =>
  withRetry(async (ada) => {
    const { stdout } = await startHook(ada, { hook_event_name: "Stop" }, ["--wait", "600"]).done;
    const { reason } = JSON.parse(stdout);
    assert.ok(reason.includes(FAILURE) && reason.includes(OFFER), reason);
  }));
