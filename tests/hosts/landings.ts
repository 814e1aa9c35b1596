/** Landings through the binary that must work on every host. */
import assert from "node:assert/strict";
import { agentCommit, runJson } from "../e2e/harness/agent.ts";
import { doctor } from "../e2e/harness/doctor.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { commit, git } from "../helpers/git.ts";
import { LONG } from "../helpers/size.ts";
import {
  agentOf,
  type Ci,
  type HostedRepository,
  jobUrl,
  mainOf,
  seed,
  stagedRefs,
  startCi,
} from "./hosted-repository.ts";

/** Asserts that main is at a commit that passed, and that nothing is left staged. */
export async function assertSettled(repository: HostedRepository, ci: Ci): Promise<void> {
  assert.equal(ci.runs.get(mainOf(repository)), true);
  assert.equal(stagedRefs(repository), "");
  assert.deepEqual((await repository.pulls()).filter(({ state }) => state === "open"), []);
}

export function hostedLandings(host: string, create: () => Promise<HostedRepository>): void {
  function test(name: string, body: (repository: HostedRepository, ci: Ci) => Promise<void>): void {
    scenario(`${host}: ${name}`, async () => {
      const repository = await create();
      const ci = startCi(repository);
      await body(repository, ci).finally(ci.stop).finally(repository.server.close);
    });
  }

  test("init's settings land on a protected branch, and refuse a failure", async (repo, ci) => {
    seed(repo, null);
    await repo.protect();
    const agent = agentOf(repo);
    await runJson(agent, ["init"]);
    const { of } = await doctor(agent);
    for (const name of ["host", "host-token", "dry-run"]) assert.equal(of(name).status, "ok", name);
    await runJson(agent, ["submit", "-m", "Set up agentq"]);
    await assertSettled(repo, ci);

    await runJson(agent, ["sync"]);
    agentCommit(agent, { bad: "1\n" }, "Break it [skip ci]");
    const { report } = await runJson(agent, ["submit"], 1);
    assert.ok(report.includes(`ci: failed ${jobUrl("ci")}`), report);
    await assertSettled(repo, ci);
  });

  // Gitea's approvals are also in the contract and in stories.ts.
  if (!LONG && host === "Gitea") return;

  test("submit --pr lands approved pull requests past an unapproved one", async (repo, ci) => {
    const owner = seed(repo, { batch: 8, parallel: 4 });
    await repo.protect({ approvals: 1 });
    const agent = agentOf(repo);
    for (const name of ["one", "two"]) {
      git(owner, "checkout", "-q", "-b", name, "main");
      commit(owner, name, { [name]: "1\n" });
      git(owner, "push", "-q", "origin", name);
      await repo.openPull(name);
    }
    await repo.review(2, true);
    await runJson(agent, ["submit", "--pr", "1", "--no-wait"]);
    await runJson(agent, ["submit", "--pr", "2"]);
    assert.match((await runJson(agent, ["wait", "0"], 1)).report, /needs 1 more approval/);
    await repo.review(1, true);
    assert.equal((await runJson(agent, ["submit", "--pr", "1"])).ticket, 2);
    assert.deepEqual((await repo.pulls()).map(({ state }) => state), ["merged", "merged"]);
    await assertSettled(repo, ci);
  });
}
