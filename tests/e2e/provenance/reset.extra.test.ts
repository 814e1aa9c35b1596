/** A landed commit that is reset and committed again must not come back after the owner has removed it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withWorld } from "../submit/world.ts";

const LAND = "save Leak leak; agentq submit";
const RECOMMIT = "git reset -q --soft HEAD~; save Next next";
const REMOVE = `git pull -q; git reset -q --hard HEAD~; git push -qf
  agentq resume --accept-tip $(git rev-parse HEAD)`;

test("the commit is not queued with the landed changes in it", () =>
  withWorld(async ({ ada, ben, files, titles }) => {
    await ada(`${LAND}; ${RECOMMIT}`);
    const { error } = await ada.json("submit --no-wait");
    assert.equal(error.code, "needs-sync");
    await ada(`${error.details.command}; agentq submit`);
    assert.deepEqual([titles(), files()], [["Leak", "Next"], ["leak", "next"]]);
    assert.equal(await ben("git pull -q; git show --format= --name-only"), "next\n");
  }));

test("after the removal, the hint lands only the new work", () =>
  withWorld(async ({ ada, ben, files }) => {
    await ada(`${LAND}; ${RECOMMIT}`);
    await ben(REMOVE);
    const { error } = await ada.json("submit");
    assert.equal(error.code, "needs-sync");
    await ada(/run (agentq sync --set-aside .*?)\. /.exec(error.hint)[1]);
    assert.deepEqual(files(), ["next"]);
  }));

test("other work after a hard reset is new", () =>
  withWorld(async ({ ada, ben, files }) => {
    await ada(`${LAND}; git reset -q --hard HEAD~; save Next next`);
    await ben(REMOVE);
    await ada("agentq submit");
    assert.deepEqual(files(), ["next"]);
  }));

test("with the settings of 0.5, the commit lands as it is", () =>
  withWorld(async ({ ada, files }) => {
    await ada(`sed -i 's/"0.6"/"0.5"/' agentq.json; git commit -qam Older; git push -q`);
    await ada(`${LAND}; ${RECOMMIT}; agentq submit`);
    assert.deepEqual(files(), ["agentq.json", "leak", "next"]);
  }));
