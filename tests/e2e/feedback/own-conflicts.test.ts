/** A repair shows only the task's own conflicts, and its resolution lands. */
import assert from "node:assert/strict";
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
