/** An agent has seen its task land, and a force-push later takes that commit off the branch. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withWorld } from "../submit/world.ts";

const OVERWRITE = "save Other other; git push -qf origin main";

async function question(ada) {
  const { outcome, hint, command, results } = await ada.json("wait");
  assert.deepEqual([outcome, command, results], ["refused", null, []]);
  assert.match(hint, /a force-push has removed it from main/);
  const [, accept, restore] = /run: (.*); otherwise .*clone: (.*)\. Nothing/.exec(hint);
  return { accept, restore };
}

test("wait fails until the branch is restored", () =>
  withWorld(async ({ ada, ben, files }) => {
    await ada("save One one; agentq submit --no-wait");
    await ben(`agentq land; ${OVERWRITE}`);
    await question(ada);
    await ada(`${(await question(ada)).restore}; agentq wait`);
    assert.deepEqual(files(), ["one"]);
  }));

test("wait fails once for a removal that was accepted, also after a purge and a later landing", () =>
  withWorld(async ({ ada, ben, files }) => {
    await ada("save One one; agentq submit");
    await ben(OVERWRITE);
    await ben(`${(await question(ada)).accept}; agentq purge; save Two two; agentq submit`);
    const { outcome, command } = await ada.json("wait");
    assert.deepEqual([outcome, command], ["refused", "agentq sync"]);
    const [setAside] = /agentq sync --set-aside \w+/.exec(await ada(command, 1));
    await ada(`${setAside}; agentq wait; test ! -e one`);
    assert.deepEqual(files(), ["other", "two"]);
  }));

test("a rewrite that keeps the changes fails nothing, until another one drops them", () =>
  withWorld(async ({ ada, ben }) => {
    await ada("save One one; agentq submit; save Reworded one; agentq submit");
    await ben(
      "save Other other; git fetch -q; git cherry-pick origin/main~ origin/main; git push -qf origin main",
    );
    await ada("agentq wait");
    await ben("agentq resume --accept-tip HEAD");
    await ada("agentq wait");
    await ben("git reset -q --hard @~2; save Third third; git push -qf origin main");
    await question(ada);
  }));
