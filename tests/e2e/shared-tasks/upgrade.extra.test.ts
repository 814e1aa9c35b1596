/** A queue and a clone that the last release and this version both use. */
import assert from "node:assert/strict";
import { releasedBinary } from "../../helpers/released.ts";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { BROKEN_STACK, FIX, requiring, SUBMIT } from "./steps.ts";

const withOld = (script: string): string => script.replaceAll("agentq ", `${releasedBinary()} `);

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
