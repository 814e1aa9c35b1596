/** A repair shows only the task's own conflicts, and its resolution lands. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { scenario } from "../harness/scenario.ts";
import {
  add,
  append,
  assertOnlyMessageConflicts,
  offerIn,
  resolveAs,
  say,
  SUBMIT,
  withLibrary,
} from "./library-steps.ts";

scenario(
  "reopen --with leaves out what landed by name, and its resolution lands after a third function",
  () =>
    withLibrary(async ({ ada, ben, landed }) => {
      await ada(add("zebra"));
      await ben(`${add("apple")}; agentq land; ${say("limit")}`);
      await ada(offerIn(await ada(say("advice"))));
      assertOnlyMessageConflicts(await ada("cat lib.js"));
      await ben(`agentq sync; ${add("zulu")}`);
      await ada(`${resolveAs("limit advice")}; agentq submit`);
      assert.deepEqual(landed(), ["full limit advice", "apple", "zebra", "zulu"]);
    }),
);

scenario(
  "reopen --with has the resolution of the task below",
  () =>
    withLibrary(async ({ ada, ben, landed }) => {
      await ben(`save One list; ${SUBMIT}`);
      const told = await ada(`save Two list; ${SUBMIT}`);
      await ada(`${offerIn(told)}; printf "One\\nTwo\\n" > list; ${SUBMIT}`);
      await ben(`agentq land; agentq sync; ${say("limit")}`);
      await ada(offerIn(await ada(say("advice"))));
      assert.equal(await ada("cat list"), "One\nTwo\n");
      await ada(`${resolveAs("limit advice")}; agentq submit`);
      assert.deepEqual(landed(), ["full limit advice"]);
    }),
);

scenario(
  "the task above a resolution that conflicts again keeps its own number",
  () =>
    withLibrary(async ({ ada, ben, landed, titles }) => {
      await ben(say("limit"));
      const told = await ada(`${say("advice")}; save Above above; ${SUBMIT}`);
      await ada(offerIn(told));
      await ben(`agentq land --max 1; agentq sync; sed -i 's/limit/later/' lib.js; save Later`);
      await ben("git push -q");
      await ada(`${resolveAs("limit advice")}; ${SUBMIT} || true; agentq reopen 1`);
      await ada(`${resolveAs("later advice")}; ${SUBMIT}; agentq wait`);
      assert.deepEqual(landed(), ["full later advice"]);
      assert.deepEqual(titles().slice(-2), ["advice", "Above"]);
      const { outcome, number } = await ada.json("wait 2");
      assert.deepEqual([outcome, number], ["landed", 2]);
    }),
);

scenario(
  "a new task may repeat a part of an abandoned one",
  () =>
    withLibrary(async ({ ada, ben, landed }) => {
      await ben(`${say("limit")}; agentq land`);
      await ada(`${append("wildcard")}; ${say("advice")}`, 1);
      await ada("agentq sync --abort; agentq abandon 1; agentq start");
      await ada(`${add("wildcard")}; agentq wait`);
      assert.deepEqual(landed(), ["full limit", "wildcard"]);
    }),
);

/** Task 2 is resolved with task 0, which adds rival.c, and task 4 above it with task 1. */
async function resolveStack({ ada, ben }, source) {
  await ben(`echo '${source}' > rival.c; save One list; ${SUBMIT}; agentq start; ${say("limit")}`);
  const told = await ada(`save Two list; ${SUBMIT}`);
  await ada(`${offerIn(told)}; printf "One\\nTwo\\n" > list; ${SUBMIT}`);
  await ada(offerIn(await ada(say("advice"))));
  await ada(`${resolveAs("limit advice")}; ${SUBMIT}`);
}

function assertLandedWithoutRival({ landed, files, origin }) {
  assert.deepEqual(landed(), ["full limit advice"]);
  assert.deepEqual(files(), ["lib.js", "list"]);
  assert.equal(git(origin, "show", "main:list").trim(), "Two");
}

scenario(
  "wait moves a resolution off a cancelled ticket of its landing base",
  () =>
    withLibrary(async (world) => {
      await resolveStack(world, "int rival;");
      assert.doesNotMatch(await world.ben("agentq cancel 0"), /reopen/);
      assert.match(await world.ada("agentq wait"), /kept the resolution of task 4/);
      assertLandedWithoutRival(world);
    }),
);

scenario(
  "wait moves a resolution off a failed ticket of its landing base",
  () =>
    withLibrary(async (world) => {
      await resolveStack(world, "broken");
      await world.ben("agentq land");
      assert.match(await world.ada("agentq status 4"), /run agentq wait/);
      await world.ada("agentq wait");
      assertLandedWithoutRival(world);
    }),
);

scenario(
  "reopen starts from the original if the resolution's landing base will not land",
  () =>
    withLibrary(async (world) => {
      const { ada, ben } = world;
      await resolveStack(world, "int rival;");
      await ben("agentq cancel 0; agentq land");
      assertOnlyMessageConflicts(await ada("agentq reopen 4 > /dev/null; cat lib.js"));
      await ada(`test ! -e rival.c; ${resolveAs("limit advice")}; agentq submit`);
      assertLandedWithoutRival(world);
    }),
);

scenario(
  "an ignored file in the way of reopen --with leads back to that command",
  () =>
    withLibrary(async ({ ada, ben, landed }) => {
      await ben(`echo theirs > notes; ${say("limit")}`);
      const told = await ada(
        `echo notes >> .git/info/exclude; echo mine > notes; ${say("advice")}`,
      );
      const stopped = await ada(offerIn(told), 2);
      const [, command] = /then run (agentq reopen .*) again/.exec(stopped) ?? assert.fail(stopped);
      await ada(`mv notes ~; ${command}; ${resolveAs("limit advice")}; agentq submit`);
      assert.deepEqual(landed(), ["full limit advice"]);
    }),
);
