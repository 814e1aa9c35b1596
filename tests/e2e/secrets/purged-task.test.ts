/** A refused task whose commits `purge` has removed from the origin. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { agentCommit, runJson } from "../harness/agent.ts";
import { tipOf } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { follow, newWorld } from "./world.ts";

scenario("another clone cannot reopen a purged task, and can give it up", async () => {
  const { origin, ada, ben } = newWorld({ verify: "test ! -e broken" });
  const clean = tipOf(origin);
  agentCommit(ada, { leak: "1\n" });
  await runJson(ada, ["submit"]);
  agentCommit(ada, { broken: "1\n" });
  await runJson(ada, ["submit"], 1);
  git(origin.dir, "update-ref", "refs/heads/main", clean);
  await runJson(ben, ["resume", "--accept-tip", clean]);
  await runJson(ben, ["pause"]);
  await runJson(ben, ["purge", "--apply"]);
  const { error } = await runJson(ben, ["reopen", "1"], 2);
  assert.equal(error.code, "object-missing");
  assert.match(error.message, /task 1 were purged/);
  await follow(ben, /run (agentq .*)/.exec(error.hint)[1]);
  assert.equal((await runJson(ben, ["status", "1"])).state, "cancelled");
});
