/** `agentq warm` fills a checkout for each job slot, and a run prefers the one that has its dependencies. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { tempDir } from "../../helpers/git.ts";
import { agentCommit, runJson } from "../harness/agent.ts";
import { pushOutside } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { installingProject } from "./installing.ts";

function poolOf({ state }) {
  const [name] = fs.readdirSync(join(state, "checkouts"));
  return join(state, "checkouts", name);
}
const warmedIn = (project) =>
  fs.readdirSync(poolOf(project)).filter((name) => name.endsWith(".warmed"))
    .map((name) => join(poolOf(project), name.replace(".warmed", ""))).sort();

scenario("two runs at once install nothing, also if only the machine allows two", async () => {
  const begun = tempDir();
  const project = installingProject({
    check: `touch ${begun}/$$ && until test $(ls ${begun} | wc -l) = 2; do sleep 0.05; done`,
  });
  const agents = [1, 2].map(() => project.clone({ env: { AGENTQ_JOBS: "2" } }));
  assert.deepEqual((await runJson(agents[0], ["warm"])).warnings, []);
  assert.equal(project.installs(), 2);
  agents.forEach((agent, i) => agentCommit(agent, { [`f${i}`]: "" }));
  await Promise.all(agents.map((agent) => runJson(agent, ["try"])));
  assert.equal(project.installs(), 2);
});

scenario("a run prefers the checkout that has its dependencies", async () => {
  const project = installingProject({ settings: { jobs: 2 } });
  const agent = project.clone();
  await runJson(agent, ["warm"]);
  for (const [i, lock] of ["2", "1", "2"].entries()) {
    agentCommit(agent, { "package-lock.json": lock, other: `${i}` });
    await runJson(agent, ["try"]);
    assert.equal(project.installs(), 3);
  }
});

scenario("a control run finds the damage in the checkout of the failed run", async () => {
  const project = installingProject({
    check: "test ! -e node_modules/damage",
    install: "touch node_modules/installed",
    settings: { jobs: 2 },
  });
  const agent = project.clone();
  await runJson(agent, ["warm"]);
  project.during(`test ! -e node_modules/installed || touch node_modules/damage`);
  const { status, stderr } = await project.submit(agent, { "package-lock.json": "2" });
  assert.equal(status, 0, stderr);
});

scenario("a failure in a further checkout is a warning, and no run relies on it", async () => {
  const project = installingProject({ settings: { jobs: 2 } });
  const agent = project.clone();
  project.during("case $PWD in *-2) echo no room; exit 1;; esac");
  const { outcome, isReady, warnings } = await runJson(agent, ["warm"]);
  assert.deepEqual([outcome, isReady, warmedIn(project).length], ["installed", true, 1]);
  assert.match(warnings.join(), /another job slot is still cold: .*no room/);

  pushOutside(project.origin, { "package-lock.json": "2" });
  project.during("exit 1");
  await runJson(agent, ["warm"], 1);
  assert.equal(project.installs(), 3);
});

scenario("the first run in an old image keeps the other checkouts", async () => {
  const project = installingProject({ settings: { jobs: 2 } });
  const agent = project.clone();
  await runJson(agent, ["warm"]);
  const before = warmedIn(project);
  for (const name of fs.readdirSync(poolOf(project))) {
    fs.utimesSync(join(poolOf(project), name), 1, 1);
  }
  assert.equal((await project.submit(agent)).status, 0);
  assert.deepEqual([before.length, warmedIn(project)], [2, before]);
});
