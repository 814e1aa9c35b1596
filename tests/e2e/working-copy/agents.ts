/** Agents that get their clone from `agentq clone` and never have git on their PATH. */
import assert from "node:assert/strict";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { git, tempDir, tryGit, write } from "../../helpers/git.ts";
import { type Agent, runJson, toolPath } from "../harness/agent.ts";
import type { TestOrigin } from "../harness/origin.ts";

/** An agent with an empty home. Its `dir` does not exist yet. */
export function newAgent(origin: TestOrigin, name = "ada"): Agent & { home: string } {
  const home = tempDir(`agentq-${name}-`);
  const state = join(home, "state");
  mkdirSync(state);
  const settings = Object.entries(origin.cloneConfig).map(([key, value]) =>
    `[${key.replace(".", "]\n")} = ${value}\n`
  );
  write(home, ".gitconfig", settings.join(""));
  const env = {
    PATH: toolPath(),
    HOME: home,
    AGENTQ_STATE: state,
    AGENTQ_POLL: "0.1",
    AGENTQ_TEST_PROC_STAT: "/dev/null",
    TMPDIR: process.env.TMPDIR ?? "/tmp",
    GIT_AUTHOR_NAME: name,
    GIT_AUTHOR_EMAIL: `${name}@example.com`,
  };
  return { name, home, dir: join(home, "clone"), state, env };
}

export async function cloned(origin: TestOrigin, name = "ada", ...flags: string[]) {
  const agent = newAgent(origin, name);
  await runJson(agent, ["clone", origin.url, agent.dir, ...flags], 0, { cwd: agent.home });
  return agent;
}

/** Writes files and commits them with agentq. */
export async function committed(agent: Agent, files: Record<string, string>, message = "work") {
  for (const [path, content] of Object.entries(files)) write(agent.dir, path, content);
  return await runJson(agent, ["commit", "-m", message]);
}

/** Adds a commit to the origin's branch with real git. `null` deletes a path. */
export function pushed(origin: TestOrigin, files: Record<string, string | null>): string {
  const dir = tempDir();
  git(dir, "clone", "-q", origin.dir, ".");
  for (const [path, content] of Object.entries(files)) {
    if (content === null) git(dir, "rm", "-rq", path);
    else write(dir, path, content);
  }
  git(dir, "add", "-A");
  git(dir, "commit", "-qm", "upstream");
  git(dir, "push", "-q");
  return git(dir, "rev-parse", "HEAD");
}

export const read = (agent: Agent, path: string) => readFileSync(join(agent.dir, path), "utf8");

/** Real git finds the clone intact, with no merge in progress and exactly this status. */
export function assertSound(agent: Agent, status = ""): void {
  assert.equal(git(agent.dir, "status", "--porcelain"), status);
  assert.equal(tryGit(agent.dir, ["rev-parse", "-q", "--verify", "MERGE_HEAD"]).status, 1);
  const fsck = tryGit(agent.dir, ["fsck", "--strict", "--no-dangling"]);
  assert.deepEqual(fsck, { status: 0, stdout: "", stderr: "" });
}
