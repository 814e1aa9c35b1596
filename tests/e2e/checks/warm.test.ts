/** `agentq warm` installs where the next run looks, and a run that installs all the same says why. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { warmDocument } from "../../../src/landing/setup/init/schemas.ts";
import { git, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson, start } from "../harness/agent.ts";
import { doctor } from "../harness/doctor.ts";
import { allRefs, makeOrigin, pushOutside } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";
import { installingProject } from "./installing.ts";

const warm = async (agent, status = 0, ...flags) =>
  warmDocument.parse(await runJson(agent, ["warm", ...flags], status));

const forecast = async (agent) => (await doctor(agent, ["--read-only"])).of("installation").message;

/** The reasons that a successful call has printed. */
function missesOf({ status, stderr }) {
  assert.equal(status, 0, stderr);
  return [...stderr.matchAll(/setup runs again because (.*)\./g)].map(([, why]) => why);
}

const gate = ({ shared }) => `until test -e ${shared}/go; do sleep 0.05; done`;

scenario("a warm-up publishes nothing, and serves its own clone and a new one", async () => {
  const { origin, state, clone, submit, installs } = installingProject();
  const [agent, refs] = [clone({ clone: ["--depth", "1"] }), allRefs(origin)];
  write(agent.dir, "package-lock.json", "uncommitted");
  assert.match(await forecast(agent), /would install/);
  const first = await warm(agent);
  assert.deepEqual([first.outcome, first.isReady, first.branch], ["installed", true, "main"]);
  assert.equal((await warm(agent)).outcome, "up-to-date");
  assert.equal(allRefs(origin), refs);
  assert.ok(!fs.readdirSync(join(state, "runs")).includes("identity"));
  assert.equal(await forecast(agent), "the next run would not install");

  git(agent.dir, "checkout", "-q", ".");
  const other = clone();
  git(other.dir, "config", "remote.origin.url", `file://${origin.dir}/`);
  for (const one of [other, agent]) assert.deepEqual(missesOf(await submit(one)), []);
  assert.equal(installs(), 1);
});

scenario("without the origin, it uses the clone's copy of the branch", async () => {
  const { origin, clone, submit, installs } = installingProject();
  const agent = clone({ clone: ["--depth", "1"] });
  pushOutside(origin, { later: "" });
  fs.renameSync(origin.dir, `${origin.dir}.away`);
  const { outcome, tip, warnings } = await warm(agent);
  assert.deepEqual([outcome, tip], ["installed", origin.initial]);
  assert.match(warnings[0], /the clone's copy/);
  assert.equal(await forecast(agent), "the next run would not install");
  fs.renameSync(`${origin.dir}.away`, origin.dir);
  assert.deepEqual([missesOf(await submit(agent)), installs()], [[], 1]);
});

scenario("a run that installs again names what differs, as doctor does before it", async () => {
  const { origin, state, clone, submit, setNode, installs } = installingProject();
  const agent = clone();
  await warm(agent);
  async function expectMiss(one, why) {
    const before = installs();
    assert.equal(await forecast(one), `the next run would install, because ${why}`);
    assert.deepEqual([missesOf(await submit(one)), installs()], [[why], before + 1]);
  }
  setNode("22.1.0");
  await expectMiss(agent, "the runtime node has changed");
  pushOutside(origin, { "package-lock.json": "2" });
  await expectMiss(agent, "the file package-lock.json has changed");
  await expectMiss(clone({ env: { GEM_HOME: "/gems" } }), "the variable GEM_HOME has changed");
  agent.env.AGENTQ_STATE = `${state}/other`;
  await expectMiss(agent, `the checkouts have moved from ${state}/checkouts`);
});

scenario("a failed or killed warm-up leaves nothing trusted", async () => {
  const { clone, submit, during, installs } = installingProject({
    check: "test ! -e node_modules/half",
  });
  const agent = clone();
  during("touch node_modules/half; echo 'npm error code EAI_AGAIN'; exit 1");
  const failed = await warm(agent, 1);
  assert.deepEqual([failed.outcome, failed.isReady], ["failed", false]);
  assert.doesNotMatch(failed.report, /agentq warm/);
  agentCommit(agent, { a: "" });
  assert.match((await runJson(agent, ["try"], 1)).report, /could not reach a server.* agentq warm/);
  during("touch node_modules/half; kill -9 $PPID $$");
  assert.notEqual((await start(agent, ["warm"]).done).status, 0);
  during("");
  assert.deepEqual(missesOf(await submit(agent)), ["the last run in its checkout did not finish"]);
  // The trial has retried its failure.
  assert.equal(installs(), 5);
});

scenario("it says if the next run would install all the same", async () => {
  for (
    const [install, why] of [["touch built", /built is gone/], ["echo >>.gitignore", /tracked/]]
  ) {
    const { outcome, isReady, warnings } = await warm(installingProject({ install }).clone());
    assert.deepEqual([outcome, isReady], ["installed", false]);
    assert.match(warnings.join(), why);
  }
  assert.equal((await warm(makeAgent(makeOrigin()))).outcome, "no-setup");
  const agent = installingProject({ settings: { setup: undefined } }).clone();
  assert.match((await run(agent, ["warm"])).stdout, /no setup.*\n.*still cold.*warm --checks\n$/);
});

scenario("--checks fills the caches of the checks, and reports their failure", async () => {
  const { origin, clone, installs } = installingProject({ check: "echo >>node_modules/runs" });
  const agent = clone();
  assert.equal((await warm(agent, 0, "--checks")).checks.length, 1);
  agentCommit(agent, { a: "" });
  await runJson(agent, ["try", "--verify-cmd", "test $(wc -l <node_modules/runs) = 2"]);
  pushOutside(origin, { bad: "" });
  const { outcome, isReady } = await warm(agent, 1, "--checks");
  assert.deepEqual([outcome, isReady, installs()], ["failed", true, 1]);
});

scenario("without a registry, a refused task does not cost the installation", async () => {
  const { clone, submit, during, installs } = installingProject();
  await warm(clone());
  during("exit 1");
  assert.equal((await submit(clone(), { bad: "" })).status, 1);
  assert.deepEqual([missesOf(await submit(clone())), installs()], [[], 1]);
});

scenario("a submit joins a warm-up in the background", async () => {
  const project = installingProject({ settings: { jobs: 2 } });
  const agent = project.clone();
  project.during(gate(project));
  const { outcome, log } = (await start(agent, ["warm", "--background", "--json"]).done).json;
  assert.equal(outcome, "started");
  await until("the install", () => project.installs() === 1);
  agentCommit(agent, { a: "" });
  const submit = start(agent, ["submit"]);
  await until("the wait", () => /a warm-up that is installing/.test(submit.stderr()));
  assert.doesNotMatch((await run(agent, ["status"])).stdout, /"jobs"/);
  // The install in the second checkout holds nobody up.
  fs.rmSync(join(project.shared, "during"));
  project.during(`until test -e ${project.shared}/second; do sleep 0.05; done`);
  write(project.shared, "go", "");
  assert.deepEqual(missesOf(await submit.done), []);
  write(project.shared, "second", "");
  await until("the log", () => /"installed"/.test(fs.readFileSync(log, "utf8")));
  assert.equal(project.installs(), 2);
});

scenario("wait, status and stats speak of an install, also of a failed run", async () => {
  const project = installingProject();
  const agent = project.clone();
  project.during(gate(project));
  agentCommit(agent, { bad: "" });
  await runJson(agent, ["submit", "--no-wait"]);
  const wait = start(agent, ["wait"]);
  await until("the line", () => /is being checked \(installing first\)/.test(wait.stderr()));
  assert.match((await run(agent, ["status"])).stdout, /checking: .*installing/);
  write(project.shared, "go", "");
  assert.equal((await wait.done).status, 1);
  assert.equal((await runJson(agent, ["stats"])).installs.count, 1);
  const { stdout } = await run(agent, ["stats"]);
  assert.match(stdout, /1 run installed first, which took \d+% of the wait[^]*agentq warm/);
});

scenario("it warns of a credential that an image would keep, and stores none", async () => {
  const { state, clone } = installingProject();
  const server = createServer((_, response) => response.writeHead(404).end());
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address();
  const agent = clone();
  git(
    agent.dir,
    "config",
    "remote.origin.url",
    `http://bot:hunter2hunter2@127.0.0.1:${port}/a.git`,
  );
  const { warnings } = await warm(agent).finally(() => server.close());
  assert.match(warnings.join("\n"), /has a credential/);
  for (const name of fs.readdirSync(state, { recursive: true })) {
    const path = join(state, name);
    if (fs.lstatSync(path).isFile()) assert.doesNotMatch(fs.readFileSync(path, "utf8"), /hunter2/);
  }
});
