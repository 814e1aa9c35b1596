/** A ticket that agentq has cancelled to make way for another is nobody's veto. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withWorld } from "./world.ts";

const SUBMIT = "agentq submit --no-wait";

test("a task on a colleague's requeued ticket waits for that task, and then lands", () =>
  withWorld(async ({ ada, ben, titles }) => {
    await ada(`save Zero zero; ${SUBMIT}; save One one; ${SUBMIT}`);
    await ben(`git pull ${ada.dir} main; save Two two; ${SUBMIT}`);
    await ada(`agentq reopen 0; save Fix zero; ${SUBMIT}`);
    const { reason, blockedBy, command, report } = await ben.json("wait 2");
    assert.deepEqual(
      [reason, blockedBy, command],
      ["contains a cancelled ticket", 1, "agentq status 1"],
    );
    assert.doesNotMatch(report, /--revive|--include|--set-aside/);

    await ada("agentq wait");
    const { result } = await ben.json("show 2");
    assert.equal(result.command, "agentq reopen 2");
    const [sync] = /agentq sync --set-aside( \w+)+/.exec(await ben(result.command)) ?? ["true"];
    await ben(`${sync}; ${SUBMIT}; agentq wait`);
    assert.deepEqual(titles(), ["Zero", "One", "Two"]);
  }));

test("a task that is given up during its repair stops the colleague's task above it", () =>
  withWorld(async ({ ada, ben, files }) => {
    await ada(`save One one; ${SUBMIT}`);
    await ben(`git pull ${ada.dir} main; save Two two; ${SUBMIT}`);
    await ada("agentq reopen 0");
    assert.match(await ben("agentq wait", 1), /blocked while task 0 is repaired/);
    await ben("agentq cancel 0");
    assert.match(await ben("agentq wait", 1), /Only if the user asks you .* --revive/);
    assert.deepEqual(files(), []);
  }));

test("a landing does not warn of a withdrawn ticket whose task has landed", () =>
  withWorld(async ({ ada, ben, titles }) => {
    await ada(`save One one; ${SUBMIT}`);
    await ben(`git pull ${ada.dir} main; save Two two; ${SUBMIT}`);
    await ada(`agentq reopen 0; save Fix one; ${SUBMIT}; agentq land`);
    assert.doesNotMatch(await ben("agentq wait 1"), /cancelled/);
    assert.deepEqual(titles(), ["One", "Two"]);
  }));

test("a resolution whose other ticket is withdrawn counts as withdrawn, not as refused", () =>
  withWorld(async ({ ada, ben }) => {
    await ada(`save One file; ${SUBMIT}`);
    await ben(`save Two file; ${SUBMIT}; agentq reopen 1 --with 0`);
    await ben(`printf 'One\\nTwo\\n' > file; ${SUBMIT}`);
    await ada("agentq reopen 0; agentq land");
    const { ticket, reason, withdrawn } = await ben.json("log -n 1");
    assert.deepEqual([ticket, reason, withdrawn], [2, "contains a cancelled ticket", true]);
  }));
