import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { git, tempDir, tryGit } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const STOP = /^Do not push to main\. Land your commits through its queue: agentq submit\n/;

scenario("the hook stops a push to the queue's branch, and nothing else", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  for (const action of ["created", "kept"]) {
    assert.equal((await runJson(agent, ["init", "--hook"])).hook.action, action);
  }
  agentCommit(agent, { a: "a" });
  for (const target of [[], [origin.dir, "HEAD:refs/heads/a", "HEAD:main"]]) {
    assert.match(String(tryGit(agent.dir, ["push", ...target]).stderr), STOP);
  }
  assert.equal(git(origin.dir, "rev-parse", "main"), origin.initial);
  git(agent.dir, "push", "--dry-run", "origin", "HEAD:refs/heads/topic");
  git(agent.dir, "push", "--dry-run", "--force", makeOrigin().dir, "main");
  assert.equal((await runJson(agent, ["submit"])).outcome, "landed");
  const { checks } = await runJson(agent, ["doctor"]);
  assert.deepEqual(checks.filter(({ name }) => name === "pre-push"), []);
});

scenario("another hook and a shared folder of hooks stay as they are", async () => {
  const agent = makeAgent(makeOrigin());
  const path = join(agent.dir, ".git/hooks/pre-push");
  fs.mkdirSync(join(path, ".."), { recursive: true });
  fs.writeFileSync(path, "#!/bin/sh\n", { mode: 0o755 });
  const { hook, warnings } = await runJson(agent, ["init", "--hook"], 1);
  assert.deepEqual([hook.action, fs.readFileSync(path, "utf8")], ["skipped", "#!/bin/sh\n"]);
  fs.appendFileSync(path, warnings.at(-1).split(": ").at(-1));
  agentCommit(agent, { a: "a" });
  assert.match(String(tryGit(agent.dir, ["push"]).stderr), STOP);

  const shared = tempDir();
  git(agent.dir, "config", "core.hooksPath", shared);
  assert.equal((await runJson(agent, ["init", "--hook"], 1)).hook.action, "skipped");
  assert.deepEqual(fs.readdirSync(shared), []);
});
