/** Unnamed checks, approvals and the question whether a pull request can merge, on a real Gitea. */
import assert from "node:assert/strict";
import { after } from "node:test";
import { connectHost } from "../../src/landing/lander/hosts/connect.ts";
import { scenario, until } from "../e2e/harness/scenario.ts";
import { openBench, signal } from "../hosts/bench.ts";
import { apiRequests, mainOf } from "../hosts/hosted-repository.ts";
import { hostedStories, withdrawnApproval } from "../hosts/stories.ts";
import { giteaRepositories } from "./gitea-repository.ts";
import { startGitea } from "./gitea.ts";

const gitea = await startGitea();
after(() => gitea.stop());
const create = giteaRepositories(gitea);

hostedStories("Gitea", create);
withdrawnApproval("Gitea", create);

scenario("asking whether a green pull request can merge only reads", async () => {
  const bench = await openBench(await create());
  const repo = bench.repository;
  try {
    await repo.protect();
    const { pr, candidate, tip } = await bench.staging("Work", "topic");
    await repo.report(candidate, "success");
    const host = await connectHost(bench.caller, "main", "gitea");
    await until(
      "Gitea's own check",
      async () => await host.objection(pr, candidate, signal) === null,
    );
    assert.deepEqual([mainOf(repo), (await repo.pulls())[0].state], [tip, "open"]);
    assert.deepEqual(apiRequests(repo).filter(({ method }) => method !== "GET"), []);
    await until("the merge", async () => await host.fastForward!(pr, candidate, signal) === null);
    assert.equal(mainOf(repo), candidate);
  } finally {
    await bench.close();
  }
});
