/** A shallow clone of one branch merges another into it, although it has no ref for that one. */
import assert from "node:assert/strict";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { git } from "../../helpers/git.ts";
import { SUBMIT } from "./steps.ts";

scenario(
  "--merge asks about an own hotfix only until that has landed",
  () =>
    withWorld(async ({ ada, ben, server, origin }) => {
      // Without settings, main takes the hotfix as the commit that was submitted.
      await ben(`git rm -q agentq.json; git commit -qm Bare; git push -q; git checkout -qb dev
      git checkout HEAD~ -- agentq.json; save Early early; git push -q origin dev`);
      await ada(`git clone -q --depth 1 -b dev ${server.url}/origin.git ~/dev`);
      const inClone = (script, code = 0) => ada(`cd ~/dev; ${script}`, code);
      const mergeBack = "agentq submit --branch dev --merge";

      await inClone(`agentq start --branch main; save Hotfix hotfix; ${SUBMIT} --verify-cmd true`);
      const question = await inClone(`save Note note; ${mergeBack}`, 1);
      assert.match(question, /"Hotfix" \(submitted to main\)/);

      await ben("agentq land --branch main");
      await inClone(mergeBack);
      assert.equal(git(origin, "rev-list", "dev..main"), "");
      assert.equal(git(origin, "show", "dev:hotfix"), "Hotfix");
    }),
);
