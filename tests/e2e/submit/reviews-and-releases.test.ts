/** Commits that belong to another branch go to the default one only if the agent says so. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withWorld } from "./world.ts";

const firstCommand = (text: string): string => /agentq (?:submit|wait|start|sync).*/.exec(text)[0];

test("no first hint lands a branch that was checked out for a review", () =>
  withWorld(async ({ ada, ben, files }) => {
    await ada("git switch -c topic; save Draft draft; git push origin topic");
    await ben("git config user.email ada@example.com; git fetch");
    for (const checkout of ["git switch --detach origin/topic", "git switch topic"]) {
      await ben(checkout);
      await ben(firstCommand(await ben("agentq wait", 1)));
      await ben(firstCommand((await ben.json("submit")).error.hint));
    }
    await ben("git switch --detach origin/topic; save Own own");
    await ben(firstCommand(await ben("agentq submit --branch main", 1)));
    assert.deepEqual(files(), ["own"]);
  }));
