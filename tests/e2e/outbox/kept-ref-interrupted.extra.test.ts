/** A fault while updating a refs/agentq-kept ref leaves nothing that blocks git. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { git } from "../../helpers/git.ts";
import { agentCommit, run, runJson } from "../harness/agent.ts";
import { faultAt } from "../harness/faults.ts";
import { away, keeping, keptRefs } from "../harness/keeping.ts";
import { scenario } from "../harness/scenario.ts";

for (const fault of ["signal=KILL", "error=EIO"]) {
  scenario(
    `${fault} at the removal of a loose ref leaves no lock, and flush finishes`,
    async () => {
      const { agent } = await keeping();
      const dir = join(agent.dir, ".git");
      await run(agent, ["flush"], faultAt(join(dir, keptRefs(agent)[0]!), `/^unlink:${fault}`));
      assert.equal(readdirSync(join(dir, "refs/agentq-kept")).length, 1);
      await runJson(agent, ["flush"]);
      assert.deepEqual(keptRefs(agent), []);
    },
  );

  scenario(`flush clears the lock that ${fault} left at the removal of a packed ref`, async () => {
    const { agent } = await keeping();
    git(agent.dir, "pack-refs", "--all");
    await run(
      agent,
      ["flush"],
      faultAt(join(agent.dir, ".git/packed-refs.lock"), `/^unlink:${fault}`),
    );
    await runJson(agent, ["flush"]);
    git(agent.dir, "gc", "-q");
    assert.deepEqual(keptRefs(agent), []);
  });
}

scenario("a submission that can't be recorded leaves no ref", async () => {
  const { agent, origin } = await keeping();
  agentCommit(agent, { "b.txt": "b\n" });
  away(origin);
  const full = faultAt(
    join(agent.state, "submissions/.fs-safe-queue-v2/objects"),
    "fsync:error=ENOSPC",
  );
  await runJson(agent, ["submit", "--no-wait", "--offline"], 2, full);
  assert.equal(keptRefs(agent).length, 1);
});
