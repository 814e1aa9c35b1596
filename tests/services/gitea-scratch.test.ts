/** The repository that tests/scratch/ gives to the contract tests. */
import assert from "node:assert/strict";
import { after } from "node:test";
import { scenario } from "../e2e/harness/scenario.ts";
import { git } from "../helpers/git.ts";
import { openBench } from "../hosts/bench.ts";
import { scratchRepository } from "../hosts/scratch.ts";
import { startGitea } from "./gitea.ts";

const gitea = await startGitea();
after(() => gitea.stop());
const [write, read] = gitea.addUser("agent", "write:repository,write:issue", "read:repository");

async function scratch(name: string, auto_init: boolean) {
  await gitea.api("POST", "/user/repos", { name, auto_init, default_branch: "main" });
  await gitea.api("PUT", `/repos/ada/${name}/collaborators/agent`, { permission: "write" });
  return scratchRepository({
    SCRATCH_HOST: "gitea",
    SCRATCH_URL: `${gitea.http}/${name}.git`,
    SCRATCH_OWNER_TOKEN: gitea.token,
    SCRATCH_AGENT_TOKEN: write,
    SCRATCH_READ_TOKEN: read,
  });
}

scenario("a repository with somebody's commits is left alone", async () => {
  const create = await scratch("work", true);
  await gitea.api("POST", "/repos/ada/work/branch_protections", { rule_name: "main" });
  await assert.rejects(create(), /must be empty/);
  assert.equal((await gitea.api("GET", "/repos/ada/work/branch_protections")).length, 1);
});

scenario("each test finds no branch, pull request or rule of the one before", async () => {
  const create = await scratch("scratch", false);
  for (const pr of [1, 2]) {
    const bench = await openBench(await create());
    const repo = bench.repository;
    try {
      assert.deepEqual([git(repo.dir, "branch"), await repo.pulls()], ["* main", []]);
      await repo.protect();
      assert.equal((await bench.staging("Work", "topic")).pr, pr);
    } finally {
      await bench.close();
    }
  }
});
