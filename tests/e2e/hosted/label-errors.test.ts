/** `land --label` when the commits of a pull request cannot be examined. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { github } from "../../hosts/fake-github.ts";
import { startFake } from "../../hosts/fake-host.ts";
import { agentOf, mainOf, seed } from "../../hosts/hosted-repository.ts";
import { filesOn, landLabelled, openLabelled, pushTo } from "../../hosts/labels.ts";
import { scenario } from "../harness/scenario.ts";

const REMOVED = "refs/weave/main/spec/removed";

scenario("a head that could not be examined gets no comment, and is queued later", async () => {
  const repo = await startFake(github);
  try {
    pushTo(seed(repo, { verify: "true" }), "topic", { work: "1\n" });
    const [agent, pull] = [agentOf(repo), await openLabelled(repo, "topic")];
    // The guard reads the list of purged commits from this ref.
    git(repo.dir, "update-ref", REMOVED, mainOf(repo));
    await landLabelled(repo, agent, 2);
    assert.deepEqual(await repo.comments(pull), []);
    git(repo.dir, "update-ref", "-d", REMOVED);
    await landLabelled(repo, agent);
    assert.ok(filesOn(repo).includes("work"));
  } finally {
    await repo.server.close();
  }
});
