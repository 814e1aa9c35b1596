/** After a repair, something keeps a task above it from being queued again or checked out. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { BROKEN_STACK, FIX, SUBMIT } from "../shared-tasks/steps.ts";
import { withWorld } from "../submit/world.ts";

test("a task above one that no longer applies gets no new ticket", () =>
  withWorld(async ({ ada, ben }) => {
    await ada(`${BROKEN_STACK}; save Three three; ${SUBMIT}`);
    await ben("save Rival two; git push -q");
    const text = await ada(`agentq reopen 0; ${FIX}; ${SUBMIT}`);
    assert.match(text, /"Two" does not apply on main with the repaired task 0/);
    assert.doesNotMatch(text, /"Three"/);
  }));

/** The hook runs after the repair is committed, and before the worktree moves up the stack. */
const repairWithHook = (script) =>
  `${BROKEN_STACK}; agentq reopen 0; ${FIX}
  mkdir -p .git/hooks; printf '#!/bin/sh\\n${script}\\n' > .git/hooks/pre-push
  chmod +x .git/hooks/pre-push; ${SUBMIT} --quiet`;

test("a file in the way keeps the worktree on the repair, and the stack lands", () =>
  withWorld(async ({ ada, titles }) => {
    assert.match(await ada(repairWithHook("echo Mine > two")), /this worktree stays on task 0/);
    await ada("grep Mine two; agentq land");
    assert.deepEqual(titles(), ["One", "Two"]);
  }));

test("a locked index is an error, and the stack stays queued", () =>
  withWorld(async ({ ada, titles }) => {
    const text = await ada(repairWithHook("touch .git/index.lock"), 2);
    assert.match(text, /stays queued.*index\.lock/);
    await ada("rm .git/index.lock; agentq land");
    assert.deepEqual(titles(), ["One", "Two"]);
  }));
