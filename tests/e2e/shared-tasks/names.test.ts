/** A repaired task has a ticket with another number than its own. Text goes on naming the task. */
import assert from "node:assert/strict";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { FIX, SUBMIT } from "./steps.ts";

const story = (name, body) => scenario(name, () => withWorld(body));

story("an amend, a predicted conflict and a cancel name the task", async ({ ada, ben }) => {
  await ada(`save One list; ${SUBMIT}; echo more >> list; git commit -qa --amend -m One`);
  assert.match(await ada(SUBMIT), /cancelled the earlier version of task 0,/);
  const [offer] = /agentq reopen .*/.exec(await ben(`save Two list; ${SUBMIT}`));
  assert.equal(offer, "agentq reopen 2 --with 0");
  assert.match(await ben(`${offer}; cat list`), /^more$/m);
  assert.match(await ada("agentq cancel 0"), /^task 0 is cancelled/m);
});

story("the advice of land for a blocked task names the task below it", async ({ ada, titles }) => {
  const text = await ada(`save One one.c; ${SUBMIT}; save Two two; ${SUBMIT}; agentq land`);
  assert.doesNotMatch(text, /--include|--set-aside/);
  const status = await ada(/To see what it needs, run: (.*)/.exec(text)[1]);
  assert.match(status, /waits for task 0/);
  const { command } = await ada.json("log -n 1");
  assert.ok(status.includes(command), status);
  await ada(`${command}; ${FIX}; agentq submit; agentq wait`);
  assert.deepEqual(titles(), ["One", "Two"]);
  assert.match(await ada("agentq revert 1 && agentq wait 1", 1), /Task 1 landed, but/);
});
