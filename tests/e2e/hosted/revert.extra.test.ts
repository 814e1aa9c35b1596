/** Reverts that take more than one approved pull request. */
import assert from "node:assert/strict";
import { commit, git } from "../../helpers/git.ts";
import { github } from "../../hosts/fake-github.ts";
import { startFake } from "../../hosts/fake-host.ts";
import { agentOf, mainOf, seed, startCi } from "../../hosts/hosted-repository.ts";
import { run, runJson } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";

const HOSTED = { host: "github", checks: [] };

/** Lands `files` as ticket 0, then `later` directly, on a branch that requires approvals. */
function test(name, files, later, body) {
  scenario(name, async () => {
    const repo = await startFake(github);
    const ci = startCi(repo);
    try {
      const owner = seed(repo, { verify: [HOSTED], method: "squash" });
      await repo.protect({ approvals: 1, dismisses: true });
      const agent = agentOf(repo);
      const approve = async (pr) => {
        await repo.review(pr, true);
        await runJson(agent, ["submit", "--pr", String(pr)]);
      };
      commit(owner, "Work", files);
      git(owner, "push", "-q", "origin", "HEAD:topic");
      await approve(await repo.openPull("topic"));
      commit(owner, "Later", later);
      git(owner, "push", "-q", "origin", "main");
      const revert = async () => (await runJson(agent, ["revert", "0"], 1)).error;
      await body({ repo, agent, approve, revert });
    } finally {
      await ci.stop().finally(repo.server.close);
    }
  });
}

const config = JSON.stringify({ verify: [HOSTED, "sh test.sh"], method: "squash" });
test(
  "a ticket that added a check is reverted by two pull requests",
  { "agentq.json": config, "test.sh": "true\n" },
  { later: "1\n" },
  async ({ repo, agent, approve, revert }) => {
    assert.match((await revert()).hint, /run agentq submit --pr 2 and then agentq revert 0,/);
    await approve(2);
    assert.equal((await revert()).details.command, "agentq submit --pr 3");
    await approve(3);
    assert.equal(git(repo.dir, "diff", "--name-only", "main~4", "main"), "later");
    assert.equal((await runJson(agent, ["revert", "0"], 2)).error.code, "nothing-to-revert");
  },
);

test(
  "a revert with a conflict says where to resolve it",
  { README: "work\n" },
  { README: "later\n" },
  async ({ repo, agent, revert }) => {
    const tip = mainOf(repo);
    assert.match((await revert()).hint, /first resolve that on agentq-revert\/main\/0-changes-/);
    await repo.review(2, true);
    assert.match((await run(agent, ["submit", "--pr", "2"])).stdout, /merge refused/);
    assert.equal(mainOf(repo), tip);
  },
);
