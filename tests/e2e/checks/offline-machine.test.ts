/** A machine that has lost its registry keeps its installation, and is not taken for a broken branch. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { git, tempDir } from "../../helpers/git.ts";
import { agentCommit, run, runJson, toolPath } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { installingProject } from "./installing.ts";

const LOCK = "package-lock.json";

/** Too many files for a spare, unless `warm` has installed them. */
const MANY_FILES = "(cd node_modules; touch $(/usr/bin/seq 200))";

/** As `npm ci` does, the setup removes the old installation before it asks the registry. */
async function offlineContainer(settings = {}) {
  const project = installingProject({ install: MANY_FILES, settings });
  project.during('test -z "$OFFLINE" || { rm -rf node_modules; exit 1; }');
  const container = project.clone({ env: { AGENTQ_STATE: tempDir(), AGENTQ_LEASE_TTL: "1" } });
  await runJson(container, ["warm"]);
  container.env.OFFLINE = "1";
  return { project, container };
}

scenario("a retry without caches falls back on the only installation", async () => {
  const { project, container } = await offlineContainer();
  agentCommit(container, { a: "" });
  const { report } = await runJson(container, ["submit", "--verify-cmd", "false"], 1);
  assert.match(report, /the verify command exited 1: false/);
  assert.equal(project.installs(), 2);
  git(container.dir, "reset", "-q", "--hard", "origin/main");
  assert.equal((await project.submit(container)).status, 0);
  assert.equal(project.installs(), 2);
});

scenario("the old installation serves no other lock file, and outlasts it", async () => {
  const { project, container } = await offlineContainer({ verify: ["test -d node_modules"] });
  agentCommit(container, { [LOCK]: "2" });
  const { reason, report, blame } = await runJson(container, ["submit"], 1);
  assert.deepEqual([reason, blame], ["land failed", undefined]);
  assert.match(report, /the setup .* fails on/);
  git(container.dir, "reset", "-q", "--hard", "origin/main");
  const installs = project.installs();
  assert.equal((await project.submit(container)).status, 0);
  assert.equal(project.installs(), installs);
});

scenario("a change of the lock file copies only what warm installed, or is tiny", async () => {
  const project = installingProject({ install: `test ! -e large || ${MANY_FILES}` });
  const record = join(project.shared, "spares");
  project.during(`ls .. | grep -c ^spare- >${record}`);
  const agent = project.clone();
  async function hasSpare(files) {
    assert.equal((await project.submit(agent, files)).status, 0);
    return Number(fs.readFileSync(record, "utf8")) > 0;
  }
  await project.submit(agent);
  assert.equal(await hasSpare({ [LOCK]: "2", large: "" }), true);
  assert.equal(await hasSpare({ [LOCK]: "3" }), false);
  assert.equal((await runJson(agent, ["warm"])).outcome, "up-to-date");
  await project.submit(agent);
  assert.equal(await hasSpare({ [LOCK]: "4" }), true);
  assert.equal(await hasSpare({ [LOCK]: "5" }), false);
});

scenario(
  "a machine that cannot install a landed tip is unfit, even after earlier passes",
  async () => {
    const { project, container } = await offlineContainer();
    assert.equal((await project.submit(container)).status, 0);
    assert.equal((await project.submit(project.clone(), { [LOCK]: "2" })).status, 0);
    agentCommit(container, { a: "" });
    const { reason, report, blame, broken } = await runJson(container, ["submit"], 1);
    assert.deepEqual([reason, blame, broken], ["land failed", undefined, undefined]);
    assert.match(report, /the setup .* even without the ticket[^]*image is out of date/);
    assert.doesNotMatch(report, /test ! -e bad|repair the branch|revert/);
  },
);

scenario(
  "with cleanAfter, a setup that builds is skipped, and no check sees its output",
  async () => {
    const log = join(tempDir(), "installs");
    const setup = {
      run: `echo >>${log}; mkdir -p node_modules; touch node_modules/a built`,
      inputs: [LOCK],
      cleanAfter: true,
    };
    const verify = ["test -e node_modules/a && test ! -e built"];
    const project = installingProject({ settings: { setup, verify } });
    const agent = project.clone();
    for (let i = 0; i < 2; i++) assert.equal((await project.submit(agent)).status, 0);
    assert.equal(fs.readFileSync(log).length, 1);
  },
);

scenario("a shim for the same interpreter and a job's own files cost no install", async () => {
  const project = installingProject();
  const [real, shims] = [tempDir(), tempDir()];
  const script = (folder, text) =>
    fs.writeFileSync(join(folder, "node"), `#!/bin/sh\n${text}`, { mode: 0o755 });
  script(real, `echo ${real}/node`);
  script(shims, `exec ${real}/node`);
  const pathWith = (folder) => `${folder}:${toolPath()}`;
  const job = (GITHUB_ENV) =>
    project.clone({ clone: ["--depth", "1"], env: { GITHUB_ENV, PATH: pathWith(real) } });
  const warm = async (agent, env = {}) =>
    (await run(agent, ["warm", "--json"], { env })).json.outcome;
  assert.equal(await warm(job("/1")), "installed");
  const agent = job("/2");
  assert.equal(await warm(agent), "up-to-date");
  assert.equal(await warm(agent, { PATH: pathWith(shims) }), "up-to-date");
  script(real, `echo ${real}/node # another version`);
  assert.equal(await warm(agent, { PATH: pathWith(shims) }), "installed");
});

scenario(
  "where the registry answers, a lock file that cannot be installed is the task's fault",
  async () => {
    const project = installingProject({ install: `! grep -q bad ${LOCK}` });
    const agent = project.clone();
    await runJson(agent, ["warm"]);
    agentCommit(agent, { [LOCK]: "bad" });
    const { blame, report } = await runJson(agent, ["submit"], 1);
    assert.equal(blame, "ticket");
    assert.match(report, /the setup in agentq.json exited 1/);
  },
);

scenario("a task that replaces a failing install is led to submit the settings alone", async () => {
  const project = installingProject({ install: `grep -q 1 ${LOCK}` });
  const agent = project.clone();
  const config = JSON.parse(fs.readFileSync(join(agent.dir, "agentq.json"), "utf8"));
  config.setup.run = config.setup.run.replace("grep -q 1", "test -e");
  const settings = { "agentq.json": JSON.stringify(config) };
  agentCommit(agent, { ...settings, [LOCK]: "2" });
  const { report } = await runJson(agent, ["submit"], 1);
  assert.match(report, /first submit a task that changes only that setting/);
  const other = project.clone();
  agentCommit(other, settings);
  await runJson(other, ["submit"]);
  assert.equal((await project.submit(other, { [LOCK]: "2" })).status, 0);
});
