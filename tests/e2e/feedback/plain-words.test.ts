/** Messages that an agent could take for something else. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { untilWaitersEnd } from "../harness/waiters.ts";
import { notice } from "../hook/call.ts";
import { BROKEN_STACK, FIX, SUBMIT } from "../shared-tasks/steps.ts";
import { withWorld } from "../submit/world.ts";

test("a new message without a change is no task, but the first message repeats one", () =>
  withWorld(async ({ ada, titles }) => {
    const first = `${SUBMIT} -m Summary --title One`;
    await ada(`save Draft one; ${first}`);
    for (const flag of ["--background", "--background", "--no-wait", ""]) {
      const text = await ada(`agentq submit -m Two ${flag}`, 1);
      assert.match(text, /no change to submit since task 0 "One"/);
    }
    assert.match(await ada(first), /ticket 0: \w+ is queued/);
    await ada(`agentq land; ${SUBMIT} -m Two`, 1);
    assert.match(await ada("agentq submit -m Summary --title One"), /ticket 0: landed/);
    assert.deepEqual(titles(), ["One"]);
  }));

test("a repair's submit can be repeated after it has moved the worktree up the stack", () =>
  withWorld(async ({ ada, titles }) => {
    await ada(`${BROKEN_STACK}; agentq reopen 0; ${FIX}; ${SUBMIT} -m Mend`);
    assert.match(await ada("agentq submit -m Mend"), /landed/);
    assert.deepEqual(titles(), ["One", "Two"]);
  }));

test("a refusal that leaves its merge in progress offers only reopen", () =>
  withWorld(async ({ ada, ben }) => {
    await ben("save Rival one; git push -q");
    const text = await ada("save One one; agentq submit", 1);
    assert.match(text, /left in progress[^]*agentq reopen 0/);
    assert.doesNotMatch(text, /--abort/);
  }));

test("a task that no longer applies is the next step, and the worktree stays on its repair", () =>
  withWorld(async ({ ada, ben, titles }) => {
    await ada(BROKEN_STACK);
    await ben("save Rival two; agentq submit");
    const text = await ada(`agentq reopen 0; ${FIX}; agentq submit --background`);
    assert.match(text, /"Two" does not apply on main with the repaired task 0/);
    assert.match(text, /^NEXT: To repair task 1 "Two", run agentq reopen 1$/m);
    const agent = { dir: ada.dir, env: { HOME: ada.home } };
    assert.match(await notice(agent), /^agentq: task 1 "Two" no longer applies.*`agentq reopen 1`/);
    assert.equal(await notice(agent), undefined);
    await untilWaitersEnd(ada.home);
    await ada("agentq reopen 1; sed -i '/^[<=>]/d' two");
    assert.doesNotMatch(await ada(SUBMIT), /back on/);
    await ada("grep Two two; agentq wait");
    assert.deepEqual(titles(), ["Rival", "One", "Two"]);
  }));
