/** A waiting task's local branch is deleted, and the next task has the same title. */
import assert from "node:assert/strict";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { hintAfter, SUBMIT } from "./steps.ts";

const story = (name, body) => scenario(name, () => withWorld(body));
const FIRST = `git checkout -qb cache; save Cache first; ${SUBMIT}`;

story("the task that is redone can replace the first", async ({ ada, files }) => {
  await ada(`${FIRST}; git checkout -qb next main; git branch -qD cache; save Cache second`);
  await ada(`${hintAfter("replaces it", await ada(SUBMIT, 1))}; agentq wait`);
  assert.deepEqual(files(), ["second"]);
});

story("both can land, also from a new branch with the old name", async ({ ada, files }) => {
  await ada(`${FIRST}; git checkout -q main; git branch -qD cache; git checkout -qb cache`);
  const question = await ada(`save Cache second; ${SUBMIT}`, 1);
  await ada(`${hintAfter("both should land", question)}; agentq wait`);
  assert.deepEqual(files(), ["first", "second"]);
});

story("ordinary work under one title is not stopped", async ({ ada, files }) => {
  const moveOn = (from, to) => `git checkout -qb ${to} main; git branch -qD ${from}`;
  await ada(
    `${FIRST}; git checkout -qb above; git branch -qD cache; save Cache stacked; ${SUBMIT}`,
  );
  await ada(`git checkout -q main; git checkout -qB above; save Cache reset; ${SUBMIT}`);
  await ada(`${moveOn("above", "one")}; save Cache one; ${SUBMIT} --key one`);
  await ada(`${moveOn("one", "two")}; save Cache two; ${SUBMIT} --key two; agentq wait`);
  assert.deepEqual(files(), ["first", "one", "reset", "stacked", "two"]);
});
