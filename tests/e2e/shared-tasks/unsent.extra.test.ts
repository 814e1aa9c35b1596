/** A task whose push has failed, on top of one that does not land. */

import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { BROKEN_STACK, FIX, hintAfter, SUBMIT } from "./steps.ts";

const story = (name, body) => scenario(name, () => withWorld(body));

async function stackUnsent({ ada, server }) {
  await ada(`save One one.c; ${SUBMIT}`);
  server.intercept = (_, response) => Boolean(response.writeHead(403).end());
  await ada(`save Two two; ${SUBMIT}`, 2);
  server.intercept = null;
}

story("--after also answers for an unsent task in between", async (world) => {
  const { ada, ben, titles } = world;
  await stackUnsent(world);
  await ben("agentq land");
  await ada("agentq show 0");
  await ada(hintAfter("If it is a new task", await ada(`save Three three; ${SUBMIT}`, 1)));
  await ada(`agentq reopen 0; ${FIX}; ${SUBMIT}; agentq wait`);
  assert.deepEqual(titles(), ["One", "Two", "Three"]);
});

story("an unsent task in between is stacked on a refusal that nobody has seen", async (world) => {
  const { ada, ben, titles } = world;
  await stackUnsent(world);
  await ben("agentq land");
  await ada(`save Three three; ${SUBMIT}`);
  await ada(`agentq reopen 0; ${FIX}; ${SUBMIT}; agentq wait`);
  assert.deepEqual(titles(), ["One", "Two", "Three"]);
});

story("an unsent task that HEAD has left lands without its cancelled parent", async (world) => {
  const { ada, ben, origin, titles } = world;
  await stackUnsent(world);
  await ben("agentq cancel 0");
  await ada(hintAfter("To begin other work", await ada("agentq wait", 1)));
  const question = await ada(hintAfter("To try again", await ada("agentq wait", 1)), 1);
  await ada(`${hintAfter("hint: To land only your new work", question)}; agentq wait`);
  assert.deepEqual(titles(), ["Two"]);
  assert.equal(git(origin, "show", "--format=", "--name-only", "main"), "two");
});

for (
  const [end, expected] of [
    ["agentq land", ["Two", "Three"]],
    ["agentq cancel 0; agentq cancel 1", ["Three"]],
  ]
) {
  story(
    `an unsent task leaves earlier work out after "${end}"`,
    async ({ ada, ben, server, titles }) => {
      await ada(BROKEN_STACK);
      server.intercept = (_, response) => Boolean(response.writeHead(403).end());
      await ada(`save Three three; git tag unsent; ${SUBMIT}`, 2);
      server.intercept = null;
      await ben(end);
      await ada("agentq show 0");
      const question = await ada(`agentq start; ${SUBMIT} --candidate unsent`, 1);
      await ada(`${hintAfter("and abandon the earlier work", question)}; agentq wait`);
      assert.deepEqual(titles(), expected);
    },
  );
}
