/** A revert that has not repaired the branch is neither queued nor offered again. */
import assert from "node:assert/strict";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { hintAfter, needsIn } from "./steps.ts";

/** Task 0 lands, and then the build fails on every machine until `endOutage` is called. */
function story(name, body) {
  scenario(name, () =>
    withWorld(async (world) => {
      const outage = `${world.ada.home}/outage`;
      await world.ada(`printf '\\t@test ! -e ${outage}\\n' >> Makefile; git commit -qam Service
        git push -q; save One one; agentq submit; touch ${outage}`);
      await body({ ...world, endOutage: () => world.ada(`rm ${outage}`) });
    }));
}

const PUSH = "git pull -q; save Guide guide; git push -q";
const OFFER = /agentq revert/;

story("the commit stays when the outage ends", async ({ ada, ben, endOutage, titles }) => {
  await ben(PUSH);
  const revert = hintAfter("To undo", await ada("save Two two; agentq submit", 1));
  assert.doesNotMatch(await ada(revert, 1), OFFER);
  assert.doesNotMatch(await ben("agentq show 1"), OFFER);
  assert.deepEqual(await needsIn(ben), ["1 branch", "2 person"]);

  await endOutage();
  const told = await ada("agentq wait", 1);
  await ben("agentq land; agentq reopen --next || true");
  assert.deepEqual(titles(), ["Service", "One", "Guide", "Two"]);
  await ada(`${hintAfter("To give it up", told)}; agentq wait; agentq wait --all`);
  assert.equal(titles().at(-1), "Two");
});

story("later refusals do not offer it, but its command still works", async (world) => {
  const { ada, ben, endOutage, titles } = world;
  await ben(PUSH);
  const revert = hintAfter("To undo", await ada("save Two two; agentq submit", 1));
  await ada(hintAfter("To give it up", await ada(revert, 1)));
  const again = await ada("agentq wait", 1);
  assert.match(again, /Please repair.*"Guide" by ben \(reverting it did not help\)/s);
  assert.doesNotMatch(again, OFFER);

  await ben("save Other other; git push -q");
  assert.match(await ada("agentq wait", 1), /"Other" by ben\n.*"Guide" by ben \(reverting/);
  await endOutage();
  await ada(revert);
  assert.equal(titles().at(-1), 'Revert "Guide"');
});

for (const [flag, status, last] of [["--urgent", 1, "Other"], ["", 0, 'Revert "One"']]) {
  story(`after revert 0 ${flag}, wait exits ${status}`, async ({ ada, ben, endOutage, titles }) => {
    await ben(PUSH);
    await ada(`agentq revert 0 ${flag}`, 1);
    await endOutage();
    await ben("save Other other; git push -q");
    await ada("agentq wait", status);
    assert.equal(titles().at(-1), last);
  });
}
