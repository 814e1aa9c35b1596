/** What version 0.16 has begun, and a queue that both versions use. */
import assert from "node:assert/strict";
import { releasedBinary } from "../../helpers/released.ts";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { BROKEN_STACK, FIX, needsIn, requiring, SUBMIT } from "./steps.ts";

const withOld = (script: string): string =>
  script.replaceAll("agentq ", `${releasedBinary("0.16.0")} `);

scenario(
  "tasks without `shared`, a draft and a half-finished repair go on after an upgrade",
  () =>
    withWorld(async ({ ada, ben, titles }) => {
      // With these settings, 0.16 stores tasks without `shared`, as the oldest releases did.
      await ada(requiring("0.6"));
      await ada(withOld(`${BROKEN_STACK}; agentq land; touch draft; agentq reopen t1; ${FIX}`));
      assert.deepEqual(await needsIn(ben), ["0 repair", "1 parent"]);
      assert.match(await ben("agentq reopen --next", 3), /with other agents/);
      await ada(`${SUBMIT}; agentq submit -m Draft; agentq wait --all`);
      assert.deepEqual(titles(), ["0.6", "One", "Two", "Draft"]);
    }),
);

scenario(
  "both versions share a queue and a clone that require 0.15",
  () =>
    withWorld(async ({ ada, ben, titles }) => {
      await ada(requiring("0.15"));
      await ada(`${BROKEN_STACK}; agentq reopen t1; ${FIX}`);
      await ben(
        withOld("git pull -q; save Three three; agentq submit; agentq status; agentq log --open"),
      );
      await ada(withOld(SUBMIT));
      await ada(`agentq reopen t2; touch more; ${SUBMIT}`);
      await ben(withOld("agentq land"));
      await ada(`${withOld("agentq wait")}; agentq wait --all`);
      assert.deepEqual(titles(), ["0.15", "Three", "One", "Two"]);
      assert.equal((await ada.json("wait 0")).outcome, "landed");
    }),
);
