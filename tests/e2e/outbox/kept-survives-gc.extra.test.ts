/** A ref protects a commit for as long as it is in the outbox. */
import assert from "node:assert/strict";
import { existsSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { git, tempDir } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { away, keeping, keptRefs, submitAway } from "../harness/keeping.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario("an offline submission that no branch reaches survives git gc", async () => {
  const { agent, candidate } = await keeping();
  git(agent.dir, "reset", "-q", "--hard", "HEAD^");
  git(agent.dir, "reflog", "expire", "--expire=now", "--all");
  git(agent.dir, "gc", "-q", "--prune=now");
  const { delivered } = await runJson({ ...agent, dir: tempDir() }, ["flush"]);
  assert.equal(delivered[0].candidate, candidate);
  assert.deepEqual(keptRefs(agent), []);
});

for (const command of [["flush"], ["land"], ["submit", "--no-wait"]]) {
  scenario(`${command[0]} removes the refs of duplicate records in a moved clone`, async () => {
    const { agent, origin } = await keeping();
    await submitAway(agent, origin, ["--branch", "main"]);
    assert.equal(keptRefs(agent).length, 2);
    const moved = { ...agent, dir: join(tempDir(), "moved") };
    renameSync(agent.dir, moved.dir);
    assert.equal((await run(moved, command)).status, 0);
    assert.deepEqual(keptRefs(moved), []);
  });
}

scenario("dropping one record leaves the ref of another", async () => {
  const { agent, origin } = await keeping();
  await submitAway(agent, origin, ["--branch", "main"]);
  const [one, other] = keptRefs(agent);
  await runJson(agent, ["flush", "--drop", one!.split("/").at(-1)!]);
  assert.deepEqual(keptRefs(agent), [other]);
});

scenario("an online submit creates no gc ref, and an offline one warns if it cannot", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  const refs = join(agent.dir, ".git/refs/agentq-kept");
  const first = agentCommit(agent, { "a.txt": "a\n" });
  await runJson(agent, ["submit", "--no-wait", "--offline"]);
  assert.equal(existsSync(refs), false);
  writeFileSync(refs, `${first}\n`);
  agentCommit(agent, { "b.txt": "b\n" });
  const back = away(origin);
  const { stderr } = await run(agent, ["submit", "--no-wait", "--offline"]).finally(back);
  assert.match(stderr, /isn't protected from git gc/);
  assert.equal((await runJson(agent, ["flush"])).delivered.length, 1);
});
