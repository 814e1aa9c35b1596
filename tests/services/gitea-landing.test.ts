/** Batches and pull requests on a protected Gitea branch. */
import assert from "node:assert/strict";
import { basename } from "node:path";
import { after } from "node:test";
import { agentCommit, runJson } from "../e2e/harness/agent.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { commit, git } from "../helpers/git.ts";
import { size } from "../helpers/size.ts";
import { agentOf, seed, startCi } from "../hosts/hosted-repository.ts";
import { assertSettled, hostedLandings } from "../hosts/landings.ts";
import { giteaRepositories } from "./gitea-repository.ts";
import { startGitea } from "./gitea.ts";

const gitea = await startGitea();
after(() => gitea.stop());
const create = giteaRepositories(gitea);

hostedLandings("Gitea", create);

const TICKETS = size(5, 16);

scenario(`${TICKETS} queued tickets need at most two CI runs`, async () => {
  const repo = await create();
  const owner = seed(repo, { batch: 16, parallel: 1, method: "squash" });
  await repo.protect();
  await repo.api("PATCH", "", { has_pull_requests: true, allow_manual_merge: true });
  const agent = agentOf(repo);
  const head = commit(owner, "Reviewed work", { f15: "1\n" });
  git(owner, "push", "-q", "origin", "HEAD:topic");
  await runJson(agent, ["submit", "--no-wait", "--pr", String(await repo.openPull("topic"))]);
  for (let i = 0; i < TICKETS - 1; i++) {
    git(agent.dir, "checkout", "-q", "-b", `work${i}`, "origin/main");
    agentCommit(agent, { [`f${i}`]: "1\n" }, `Add f${i}`);
    await runJson(agent, ["submit", "--no-wait"]);
  }
  const ci = startCi(repo);
  await runJson(agent, ["wait", `${TICKETS - 1}`]).finally(ci.stop).finally(repo.server.close);
  assert.equal(git(repo.dir, "rev-list", "--count", "main"), `${TICKETS + 1}`);
  const staged = [...ci.runs.keys()].filter((commit) => commit !== head);
  assert.ok(staged.length <= 2, `${staged.length} runs`);
  assert.equal((await repo.pulls())[0].state, "merged");
  await assertSettled(repo, ci);
});

scenario("a fork's pull request lands from an ssh remote", async () => {
  const repo = await create();
  const owner = seed(repo);
  await repo.protect();
  await repo.api("PATCH", "", { has_pull_requests: true, allow_manual_merge: true });
  const [name, token] = [basename(repo.dir), new URL(repo.url).password];
  await repo.api("POST", "/forks", {}, token);
  commit(owner, "Work in a fork", { forked: "1\n" });
  const fork = `http://agent:${token}@${new URL(gitea.http).host}/agent/${name}`;
  git(owner, "push", "-q", fork, "HEAD:topic");
  await repo.openPull("agent:topic");
  const agent = agentOf({ ...repo, url: `${gitea.ssh}/${name}` });
  git(agent.dir, "config", "remote.origin.agentqHost", repo.server.url);
  const env = { HOME: gitea.home, AGENTQ_TOKEN: token };
  const ci = startCi(repo);
  await runJson(agent, ["submit", "--pr", "1"], 0, { env })
    .finally(ci.stop).finally(repo.server.close);
  assert.equal((await repo.pulls())[0].state, "merged");
  await assertSettled(repo, ci);
});
