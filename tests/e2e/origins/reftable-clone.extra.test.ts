/** A clone whose refs are in the reftable format. It needs a current git, whose path is in NEW_GIT. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { readReflog } from "../../../src/landing/clone/working-copy/mod.ts";
import { installingProject } from "../checks/installing.ts";
import { replay, stepsOf } from "../docs/transcript.ts";
import { run, runJson, toolPath } from "../harness/agent.ts";
import { makeOrigin, type TestOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { assertSound, committed, newAgent, pushed } from "../working-copy/agents.ts";
import { assertVerified, reftableRepo } from "../../git/reftable/helpers.ts";
import { commit, git, tempDir, tryGit, write } from "../../helpers/git.ts";

function reftableAgent(origin: TestOrigin) {
  const agent = newAgent(origin);
  git(agent.home, "clone", "-q", "--ref-format=reftable", origin.url, agent.dir);
  return agent;
}

scenario("commit, conflict, abort, resolve, submit and sync in a reftable clone", async () => {
  const origin = makeOrigin({ files: { a: "a\n" } });
  const agent = reftableAgent(origin);
  const first = await committed(agent, { a: "mine\n" });
  await runJson(agent, ["commit", "--amend", "-m", "better"]);
  const [amend] = readReflog(openRepository(agent.dir), "refs/heads/main");
  assert.deepEqual([amend?.old, amend?.message], [first.commit, "commit (amend): better"]);
  assert.deepEqual(readReflog(openRepository(agent.dir), "refs/heads/absent"), []);

  pushed(origin, { a: "theirs\n" });
  await runJson(agent, ["sync"], 1);
  assert.equal(git(agent.dir, "cat-file", "-t", "AUTO_MERGE"), "tree");
  await runJson(agent, ["sync", "--abort"]);
  assertSound(agent);
  assert.equal((await runJson(agent, ["submit"], 1)).reason, "merge refused");
  await committed(agent, { a: "mine\ntheirs\n" });
  pushed(origin, { b: "b\n" });
  const check = `${process.env.NEW_GIT} rev-parse --verify HEAD && test -f b`;
  assert.equal((await runJson(agent, ["submit", "--verify-cmd", check])).outcome, "landed");
  assert.equal((await runJson(agent, ["sync"])).head, git(origin.dir, "rev-parse", "main"));
  assert.equal(git(agent.dir, "status", "-sb"), "## main...origin/main");
  assertSound(agent);
});

scenario(
  "a cherry-pick in progress is noticed",
  async () => {
    const origin = makeOrigin({ files: { a: "a\n" } });
    const agent = reftableAgent(origin);
    await committed(agent, { a: "mine\n" });
    const theirs = pushed(origin, { a: "theirs\n" });
    git(agent.dir, "fetch", "-q");
    assert.equal(tryGit(agent.dir, ["cherry-pick", theirs]).status, 1);
    assert.match((await runJson(agent, ["commit", "-m", "x"], 2)).error.message, /cherry-pick/);
  },
);

scenario("the harmless extensions of a current git are accepted", async () => {
  const agent = reftableAgent(makeOrigin());
  git(agent.dir, "config", "extensions.submodulePathConfig", "true");
  git(agent.dir, "worktree", "add", "-q", "--relative-paths", "../linked");
  const linked = { ...agent, dir: join(agent.home, "linked") };
  assert.equal((await committed(linked, { x: "x\n" })).branch, "linked");
  assertSound(linked);
});

scenario("the getting-started page works with reftable and SHA-256, and without git", async () => {
  const page = new URL("../../../docs/guides/getting-started.md", import.meta.url);
  // Only git makes reftable repositories.
  const steps = stepsOf(readFileSync(page, "utf8")).map((step) =>
    /^(git init|agentq clone)/.test(step.command)
      ? { ...step, command: step.command.replace(/^\w+/, process.env.NEW_GIT), expected: ["..."] }
      : step
  );
  const dir = tempDir();
  const env = { PATH: toolPath(), GIT_DEFAULT_REF_FORMAT: "reftable", GIT_DEFAULT_HASH: "sha256" };
  await replay(steps, dir, { env });
  assert.equal(git(join(dir, "origin.git"), "show", "main:greeting.txt"), "Hello, Ada and Ben");
  for (const at of ["origin.git", "app", "other"].map((name) => join(dir, name))) {
    assert.equal(
      git(at, "rev-parse", "--show-ref-format", "--show-object-format"),
      "reftable\nsha256",
    );
    assertVerified(at);
  }
});

scenario("wait regenerates a file elsewhere, and a submodule's move lands", async () => {
  const regenerate = [{ paths: ["lock"], run: "cat deps/* > lock" }];
  const settings = JSON.stringify({ requires: "0.15", verify: ["true"], regenerate });
  const origin = makeOrigin({ files: { "agentq.json": settings, "deps/m": "m\n", "lock": "m\n" } });
  const agent = reftableAgent(origin);
  const library = reftableRepo();
  git(
    agent.dir,
    "-c",
    "protocol.file.allow=always",
    "submodule",
    "-q",
    "add",
    "--ref-format=reftable",
    library.dir,
    "lib",
  );
  assert.equal(git(join(agent.dir, "lib"), "rev-parse", "--show-ref-format"), "reftable");
  const moved = commit(join(agent.dir, "lib"), "newer");
  await committed(agent, { "deps/o": "o\n", "lock": "m\no\n" });
  await runJson(agent, ["submit", "--no-wait"]);
  pushed(origin, { "deps/n": "n\n", "lock": "m\nn\n" });
  write(agent.dir, "next", "next\n");
  await runJson(agent, ["wait", "--leave-unsubmitted"]);
  assert.equal(git(origin.dir, "show", "main:lock"), "m\nn\no");
  assert.equal(git(origin.dir, "rev-parse", "main:lib"), moved);
  assertVerified(agent.dir);
});

scenario(
  "warm prepares the next check, and status notices that the branch has caught up",
  async () => {
    const { origin, clone, submit, installs } = installingProject();
    const agent = clone({ clone: ["--ref-format=reftable"] });
    assert.equal((await runJson(agent, ["warm"])).outcome, "installed");
    assert.match(git(agent.dir, "worktree", "list"), /detached HEAD/);
    pushed(origin, { a: "a\n" });
    const status = async () => (await run(agent, ["status"], { cwd: agent.dir })).stdout;
    const behind = await status();
    assert.equal(await status(), behind);
    git(agent.dir, "pull", "-q");
    assert.notEqual(await status(), behind);
    assert.deepEqual([(await submit(agent)).status, installs()], [0, 1]);
    assertVerified(agent.dir);
  },
);
