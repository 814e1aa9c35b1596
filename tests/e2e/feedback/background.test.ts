/** A background submit tells what is known of its worktree's tasks, and returns promptly. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { hintAfter, SUBMIT } from "../shared-tasks/steps.ts";
import { isPush, withoutIds, withWorld } from "../submit/world.ts";

// Without a job slot, the detached waiter lands nothing before the test asks for it.
const BACKGROUND = "agentq submit --background --jobs 0";

test("a conflict ahead is offered by submit, and again by wait if the agent has passed over it", () =>
  withWorld(async ({ ada, ben, titles }) => {
    await ben(`save Login list; ${SUBMIT}`);
    assert.equal(
      withoutIds(await ada(`save Visits list; ${BACKGROUND}`)),
      `ticket 1: ID is queued
  This is task 1.
  task 1 conflicts in list with task 0 "Login".
NEXT: To resolve it now, so that your task can land whether or not task 0 does, run agentq reopen 1 --with 0
  Do that before you begin another task.
`,
    );
    await ada("save Notes notes");
    const { number, command } = await ada.json("submit --background --jobs 0");
    assert.deepEqual([number, command], [2, "agentq reopen 1 --with 0"]);
    assert.equal(hintAfter("To resolve", await ada("agentq wait --wait-timeout 600", 3)), command);
    assert.match(
      await ada(`${command}; sed -i '/^[<=>]/d' list; ${BACKGROUND}`),
      /Start your next task/,
    );
    await ada("agentq wait");
    assert.deepEqual(titles(), ["Login", "Visits", "Notes"]);
  }));

test("a refusal that the agent has not seen is the next step", () =>
  withWorld(async ({ ada, ben }) => {
    await ada(`save One one.c; ${SUBMIT}`);
    await ben("agentq land");
    const text = await ada(`agentq start; save Two two; ${BACKGROUND}`);
    assert.match(await ada(hintAfter("NEXT: task 0 .* did not land", text), 1), /agentq reopen 0/);
  }));

test("the offers take two requests, and an origin that hangs does not keep the submit", () =>
  withWorld(async ({ ada, ben, server }) => {
    const afterPush = () => server.log.slice(server.log.findLastIndex(isPush) + 1);
    for (const name of ["a", "b", "c"]) await ben(`save ${name} ${name}; ${SUBMIT}`);
    assert.match(await ada(`save One one; ${BACKGROUND}`), /Start your next task/);
    assert.ok(afterPush().length <= 2, `${afterPush().length} requests`);

    await ben(`save Login list; ${SUBMIT}`);
    server.log.length = 0;
    server.intercept = (exchange) => !isPush(exchange) && server.log.some(isPush);
    const { status, text } = await ada.start(`save Visits list; ${BACKGROUND}`).done;
    server.intercept = null;
    assert.deepEqual([status, afterPush().length], [0, 1], text);
    assert.match(text, /Start your next task/);
    assert.doesNotMatch(text, /s so far/);
  }));

test("behind a waiting ticket, a submit reads the queue again just before its push", () =>
  withWorld(async ({ ada, ben, server }) => {
    await ben(`save One one; ${SUBMIT}`);
    server.log.length = 0;
    await ada(`save Two two; ${SUBMIT}`);
    const before = server.log.slice(0, server.log.findIndex(isPush));
    const reads = before.filter(({ method }) => method === "POST").map(({ body }) => String(body));
    assert.equal(reads.filter((body) => body.includes("ls-refs")).length, 2);
    assert.match(reads.at(-1), /ls-refs/);
  }));
