/** `init --hook` where the hooks are files of the project. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { git, tempDir, tryGit, write } from "../../helpers/git.ts";
import { installPackage } from "../../helpers/npm-packages.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { follow } from "../secrets/world.ts";

const HOOK = ["init", "--hook", "--verify-cmd", "true"];
const withGit = (origin) => makeAgent(origin, { env: { PATH: process.env.PATH } });
const gapOf = async (agent) => (await runJson(agent, HOOK, 1)).warnings.at(-1);
const diagnosis = async (agent) =>
  (await runJson(agent, ["doctor"])).checks.find(({ name }) => name === "push-hook").status;

function addWorktree(agent, name) {
  const dir = join(tempDir(), name);
  git(agent.dir, "worktree", "add", "-q", "-b", name, dir, "origin/main");
  return { ...agent, dir };
}

function assertProtected(agent) {
  agentCommit(agent, { work: agent.dir });
  const { status, stderr } = tryGit(agent.dir, ["push", "origin", "HEAD:main"]);
  assert.match(`${status} ${stderr}`, /^1 Do not push to main/);
  git(agent.dir, "push", "--dry-run", "origin", "HEAD:refs/heads/topic");
}

scenario(
  "with husky, the advice protects old and new worktrees, also after an install",
  async () => {
    const husky = join(installPackage("husky", "9.1.7"), "husky/bin.js");
    const install = ({ dir, env }) => execFileSync("node", [husky], { cwd: dir, env });
    const agent = withGit(makeOrigin());
    install(agent);
    const old = addWorktree(agent, "old");
    await follow(agent, /run: (git add.*)/.exec(await gapOf(agent))[1]);
    assert.equal(await diagnosis(agent), "warn");
    await follow(old, /old lacks the hook\. Run (.*) there/.exec(await gapOf(agent))[1]);
    await runJson(agent, HOOK);
    install(old);
    assert.deepEqual([await diagnosis(agent), git(old.dir, "status", "-s")], ["ok", ""]);
    const { checks } = await runJson(agent, ["doctor"]);
    assert.deepEqual(checks.filter(({ name }) => name === "pre-push"), []);
    for (const one of [agent, old, addWorktree(agent, "new")]) assertProtected(one);
  },
);

scenario("the line for a tracked hook keeps its input, and works in other clones", async () => {
  const origin = makeOrigin();
  const [ada, ben] = [withGit(origin), withGit(origin)];
  for (const { dir } of [ada, ben]) git(dir, "config", "core.hooksPath", ".githooks");
  const own = "cut -d' ' -f3 > .git/pushed";
  write(ada.dir, ".githooks/pre-push", `#!/bin/sh\n${own}\n`);
  const line = (await gapOf(ada)).split("input to: ")[1];
  fs.appendFileSync(join(ada.dir, ".githooks/pre-push"), line);
  await follow(ada, /Run: (chmod.*)/.exec(await gapOf(ada))[1]);
  assert.match(await gapOf(ada), /did not reject a trial push/);
  write(ada.dir, ".githooks/pre-push", `#!/bin/sh\n${line}\n${own}\n`);
  await follow(ada, /run: (git add.*)/.exec(await gapOf(ada))[1]);
  fs.rmSync(ada.dir, { recursive: true });

  git(ben.dir, "pull", "-q");
  git(ben.dir, "push", "--dry-run", "origin", "HEAD:refs/heads/early");
  await runJson(ben, HOOK);
  assertProtected(ben);
  assert.equal(fs.readFileSync(join(ben.dir, ".git/pushed"), "utf8"), "refs/heads/topic\n");
});

scenario("doctor notices that a later setting has put the hook out of use", async () => {
  const agent = withGit(makeOrigin());
  await runJson(agent, HOOK);
  assert.equal(await diagnosis(agent), "ok");
  git(agent.dir, "config", "core.hooksPath", ".husky/_");
  assert.equal(await diagnosis(agent), "warn");
});
