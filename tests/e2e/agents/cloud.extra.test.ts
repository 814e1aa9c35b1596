/** Agents that cannot push to the queue, and the set-up that lands their pull requests. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { parse } from "yaml";
import { git, tempDir } from "../../helpers/git.ts";
import { github } from "../../hosts/fake-github.ts";
import { gitlab } from "../../hosts/fake-gitlab.ts";
import { type Dialect, type FakeRepository, startFake } from "../../hosts/fake-host.ts";
import { agentOf, mainOf, seed, startCi } from "../../hosts/hosted-repository.ts";
import { openLabelled, pushTo } from "../../hosts/labels.ts";
import { type Agent, agentCommit, binary, makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const WORKFLOW = ".github/workflows/agentq-land.yml";
const ROUTE = /Open a pull request with the label .*agentq init --workflow/;

const read = ({ dir }: Agent, path: string): string => fs.readFileSync(join(dir, path), "utf8");

function test(name: string, dialect: Dialect, body: (repo: FakeRepository) => Promise<void>): void {
  scenario(name, async () => {
    const repo = await startFake(dialect);
    await body(repo).finally(repo.server.close);
  });
}

const PACKAGE = { "package.json": JSON.stringify({ scripts: { test: "node test.js" } }) };
const tests = (on: string) => ({
  ".github/workflows/CI.yml":
    `on: ${on}\njobs:\n  test:\n    runs-on: ubuntu-latest\n    steps:\n      - run: npm test\n`,
});

/** Runs the workflow's last step as a runner would. */
function runWorkflow(repo: FakeRepository, agent: Agent) {
  const bin = tempDir();
  fs.symlinkSync(binary(), join(bin, "agentq"));
  const env = {
    ...agent.env,
    PATH: `${bin}:${agent.env.PATH}`,
    AGENTQ_TOKEN: "write-token",
    GITHUB_SERVER_URL: repo.state.url.replace("//", "//agent@"),
    GITHUB_REPOSITORY: "acme/app",
  };
  const { run } = parse(read(agent, WORKFLOW)).jobs.land.steps.at(-1);
  return promisify(execFile)("sh", ["-ec", run], { cwd: dirname(agent.dir), env });
}

test("the workflow runs no check beside its token, and init says so", github, async (repo) => {
  const owner = seed(repo, null, { ...PACKAGE, ...tests("{push: {branches: [main]}}") });
  const agent = agentOf(repo);
  const { checks, warnings } = await runJson(agent, ["init", "--workflow"]);
  assert.deepEqual(checks, ["npm test"]);
  assert.match(warnings.join(), /its tickets wait for another lander/);
  agentCommit(agent, {});
  git(agent.dir, "push", "-q", repo.dir, "HEAD:main");
  pushTo(owner, "task", { "test.js": "" });
  await openLabelled(repo, "task");
  await assert.rejects(runWorkflow(repo, agent), { code: 3, stderr: /--jobs is 0/ });
});

test("the workflow's command lands a labelled pull request", github, async (repo) => {
  const owner = seed(repo, null, { ...PACKAGE, ...tests("pull_request") });
  // The lander then has to fetch the workflow files.
  git(repo.dir, "config", "uploadpack.allowFilter", "true");
  const agent = agentOf(repo);
  const { files, warnings } = await runJson(agent, ["init", "--workflow"]);
  assert.ok(parse(read(agent, WORKFLOW)).on.schedule);
  assert.deepEqual(files.at(-1), { path: WORKFLOW, action: "created" });
  assert.match(warnings.join(), /AGENTQ_SOURCE.*AGENTQ_TOKEN/);
  assert.match(read(agent, "AGENTS.md"), /give\sit the label `land`/);
  const again = await runJson(agent, ["init", "--workflow"]);
  assert.deepEqual([again.files.at(-1).action, again.leftOut], ["kept", undefined]);
  assert.doesNotMatch(again.warnings.join(), /AGENTQ_SOURCE/);
  agentCommit(agent, {});
  git(agent.dir, "push", "-q", repo.dir, "HEAD:main");

  const head = pushTo(owner, "task", { work: "1\n" });
  const pr = await openLabelled(repo, "task");
  const ci = startCi(repo, (commit) => {
    repo.state.report({ commit, name: "test", state: "success", workflow: "CI" });
    return [];
  });
  await runWorkflow(repo, agent).finally(ci.stop);
  assert.deepEqual(await repo.comments(pr), [
    `agentq landed ${head} (ticket 0) as ${mainOf(repo)}.`,
  ]);
  assert.equal((await repo.pulls())[0].state, "merged");
});

test("init --workflow writes nothing where no workflow can run", gitlab, async (repo) => {
  seed(repo, null);
  const agent = agentOf(repo);
  assert.match(
    (await runJson(agent, ["init", "--workflow"], 64)).error.hint,
    /land --watch --label/,
  );
  const { error } = await runJson(agent, ["init", "--workflow", "--remote", repo.dir], 2);
  assert.deepEqual([error.code, git(agent.dir, "status", "--short")], ["host-unsupported", ""]);
});

test("init keeps the checks local if the API rejects its token", gitlab, async (repo) => {
  seed(repo, null);
  repo.state.denied = /projects/;
  const agent = agentOf(repo);
  const { warnings } = await runJson(agent, ["init", "--verify-cmd", "true"]);
  assert.deepEqual(JSON.parse(read(agent, "agentq.json")).verify, ["true"]);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0], /cannot be read, so the checks are local.*HTTP 403/s);
  assert.equal((await runJson(agent, ["submit", "-m", "Set up"])).outcome, "landed");
});

test(
  "an agent that may push only its own branch is sent to a pull request",
  github,
  async (repo) => {
    seed(repo, null);
    const { intercept } = repo.server;
    repo.server.intercept = (exchange, response) =>
      exchange.url.endsWith("/git-receive-pack")
        ? Boolean(response.writeHead(403).end())
        : intercept!(exchange, response);
    const agent = agentOf(repo);
    agentCommit(agent, { work: "1\n" });
    for (const namespace of ["refs/weave", "refs/heads/agentq"]) {
      const { error } = await runJson(agent, ["submit", "--namespace", namespace], 2);
      assert.match(error.hint, ROUTE);
      assert.equal(error.hint.includes("accepts only branches"), namespace === "refs/weave");
    }
  },
);

test(
  "behind a proxy that takes only branches, nothing stays in the outbox",
  github,
  async (repo) => {
    seed(repo, null);
    repo.state.denied = /graphql/;
    const { intercept } = repo.server;
    repo.server.intercept = (exchange, response) => {
      const commands = exchange.url.endsWith("/git-receive-pack") ? String(exchange.body) : "";
      const isDenied = / refs\/(?!heads\/)| 0{40} refs\//.test(commands);
      return isDenied ? Boolean(response.writeHead(403).end()) : intercept!(exchange, response);
    };
    const agent = agentOf(repo);
    await runJson(agent, ["init", "--verify-cmd", "true"]);
    const { error } = await runJson(agent, ["submit", "-m", "Set up"], 2);
    git(agent.dir, "config", "agentq.namespace", /--namespace (\S+)/.exec(error.hint)![1]);
    agentCommit(agent, { work: "1\n" });
    const { outcome, warnings = [] } = await runJson(agent, ["submit"]);
    assert.deepEqual([outcome, warnings], ["landed", []]);
    assert.deepEqual((await runJson(agent, ["status"])).warnings ?? [], []);
    await runJson(agent, ["flush"]);
  },
);

scenario("a project's copy without a remote is not sent to a local origin", async () => {
  const agent = makeAgent(makeOrigin());
  git(agent.dir, "remote", "remove", "origin");
  assert.match((await runJson(agent, ["status"], 2)).error.hint, /run agentq init to create/);
  agentCommit(agent, { "agentq.json": "{}" });
  for (const command of ["submit", "sync", "status"]) {
    const { hint } = (await runJson(agent, [command], 2)).error;
    assert.match(hint, ROUTE, command);
    assert.doesNotMatch(hint, /local one/);
  }
  assert.match((await runJson(agent, ["init"])).warnings[0], /stays on this machine/);
});
