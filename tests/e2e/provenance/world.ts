/** Two agents on a branch that lands with a given method. */
import assert from "node:assert/strict";
import { git, tryGit } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";

export const METHODS = ["merge", "squash", "rebase"];

export function newWorld(settings, make = makeOrigin) {
  const config = JSON.stringify({ verify: [{ run: "true" }], ...settings });
  const origin = make({ files: { "agentq.json": config, list: "one\n" } });
  const [ada, ben] = [makeAgent(origin), makeAgent(origin)];
  for (const { dir } of [ada, ben]) git(dir, "config", "core.editor", "true");
  return {
    origin,
    ada,
    ben,
    files: () =>
      git(origin.dir, "ls-tree", "--name-only", "main").split("\n")
        .filter((name) => name !== "agentq.json" && name !== "list"),
    read: (path) => tryGit(origin.dir, ["show", `main:${path}`]).stdout,
  };
}

/** Commits. A file whose content is null is deleted. */
export function change(agent, message, files) {
  const entries = Object.entries(files);
  for (const [path, text] of entries) if (text === null) git(agent.dir, "rm", "-q", path);
  return agentCommit(
    agent,
    Object.fromEntries(entries.filter(([, text]) => text !== null)),
    message,
  );
}

export function land(agent, message, files, ...flags) {
  change(agent, message, files);
  return runJson(agent, ["submit", ...flags]);
}

/** Runs a suggested command, or several that are joined by `&&`. */
export async function follow(agent, command, status = 0) {
  const [first, ...rest] = command.split(" && ");
  assert.match(first, /^agentq [\w -]+$/);
  const document = await runJson(agent, first.split(" ").slice(1), rest.length > 0 ? 0 : status);
  return rest.length > 0 ? await follow(agent, rest.join(" && "), status) : document;
}

/** Expects that a command stops to ask and changes nothing. Returns the details of its error. */
export async function question(agent, ...args) {
  const state = () => git(agent.dir, "rev-parse", "HEAD") + git(agent.dir, "status", "--porcelain");
  const before = state();
  const { error } = await runJson(agent, args, 1);
  assert.equal(error?.code, args[0] === "sync" ? "needs-choice" : "needs-sync");
  assert.equal(state(), before);
  return error.details;
}

/** Expects that `submit` refuses before it queues, and runs the command that it names. */
export async function repair(agent, status = 0) {
  const { error } = await runJson(agent, ["submit"], 1);
  assert.equal(error?.code, "needs-sync");
  return await follow(agent, error.details.command, status);
}
