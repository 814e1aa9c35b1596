/** Compares the runs that agentq expects with those that Gitea Actions starts. Without a runner, they stay pending. */
import assert from "node:assert/strict";
import { after } from "node:test";
import { connectHost } from "../../src/landing/lander/hosts/connect.ts";
import { expectationOf } from "../../src/landing/lander/hosts/expected/expectation.ts";
import { readCiFiles } from "../../src/landing/lander/hosts/expected/files.ts";
import { reportsOf } from "../../src/landing/lander/hosts/expected/runs.ts";
import { scenario, until } from "../e2e/harness/scenario.ts";
import { openBench, signal } from "../hosts/bench.ts";
import { TRIGGERS, workflow } from "../hosts/triggers.ts";
import { giteaRepositories } from "./gitea-repository.ts";
import { startGitea } from "./gitea.ts";

const gitea = await startGitea();
after(() => gitea.stop());

scenario("Gitea starts exactly the expected runs", async () => {
  const repo = await giteaRepositories(gitea)();
  const bench = await openBench(repo, {}, {
    ...Object.fromEntries(
      TRIGGERS.map(([on], i) => [`.gitea/workflows/${i}.yml`, `name: W${i}\n${workflow(on)}`]),
    ),
    ".gitea/workflows/named.yaml": `name: Build and test\n${workflow()}`,
    ".gitea/workflows/slash.yml": `name: Web / lint\n${workflow()}`,
    ".gitea/workflows/nested/deep.yml": `name: Deep\n${workflow()}`,
    ".gitea/workflows/unnamed.yml": workflow(),
    ".gitea/workflows/off.yml": `name: Off\n${workflow()}`,
    ".gitea/workflows/invalid.yml": "on: [",
    ".github/workflows/hidden.yml": `name: Hidden\n${workflow()}`,
  });
  try {
    const disable = () => repo.api("PUT", "/actions/workflows/off.yml/disable");
    await until("the first push", () => disable().then(() => true, () => false));
    const { tip, candidate, objects } = await bench.staging("Work", "topic/a", {
      "src/app.js": "",
    });
    const host = await connectHost(bench.caller, "main", "gitea");
    const files = readCiFiles(objects, "gitea", tip, candidate);
    const paths = [...files.workflows.keys()];
    const { runs } = expectationOf({
      kind: "gitea",
      config: bench.config,
      files,
      proposal: { base: "main", source: "topic/a", activity: "opened" },
      base: [],
      disabled: await host.disabled(paths, signal),
    });
    let reports;
    await until("the runs", async () => {
      reports = await host.reports(candidate, null, signal);
      return runs.every((run) => reportsOf(run, reports).length === 1);
    }).finally(() =>
      assert.deepEqual(
        reports.map(({ name }) => name).sort(),
        runs.flatMap(({ jobs }) => jobs).sort(),
      )
    );
    await repo.api("PATCH", "", { has_actions: false });
    assert.deepEqual(await host.disabled(paths, signal), paths);
  } finally {
    await bench.close();
  }
});
