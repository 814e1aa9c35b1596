/** A resolution on a landing base passes the host's checks, and lands. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { github } from "../../hosts/fake-github.ts";
import { startFake } from "../../hosts/fake-host.ts";
import { agentOf, seed, startCi } from "../../hosts/hosted-repository.ts";
import * as steps from "../feedback/library-steps.ts";
import { run } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";

const { add, say } = steps;

async function sh(agent, script) {
  const { status, stdout, stderr } = await run(agent, ["-ec", script], { binary: "/bin/sh" });
  assert.equal(status, 0, stderr + stdout);
  return stderr + stdout;
}

scenario("reopen --with shows only the task's own conflict under a hosted check", async () => {
  const repo = await startFake(github);
  seed(repo, { requires: "0.18", mergeByName: true }, { "lib.js": steps.LIBRARY });
  await repo.protect();
  const ci = startCi(repo);
  try {
    const [ada, ben] = [agentOf(repo), agentOf(repo)];
    await sh(ben, `${add("apple")}; agentq land; ${say("limit")}`);
    await sh(ada, steps.offerIn(await sh(ada, `${add("zebra")}; ${say("advice")}`)));
    steps.assertOnlyMessageConflicts(await sh(ada, "cat lib.js"));
    await sh(ada, `${steps.resolveAs("limit advice")}; agentq submit`);
    const landed = steps.outline(git(repo.dir, "show", "main:lib.js"));
    assert.deepEqual(landed, ["full limit advice", "apple", "zebra"]);
    assert.equal(ci.runs.get(git(repo.dir, "rev-parse", "main")), true);
  } finally {
    await ci.stop();
    await repo.server.close();
  }
});
