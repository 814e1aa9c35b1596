/** A small project for the recipes in examples/, and the commands that their pages show. */
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import fs from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { commit, git, tempDir, write } from "../../helpers/git.ts";
import { commandRuntimeOptions } from "../../helpers/runtime-options.ts";
import { binary } from "../harness/agent.ts";
import { initFiles } from "../harness/settings.ts";

// The scripts need this program, and scripts/test/debian.ts installs what a test names.
execFileSync("jq", ["--version"]);

export const RECIPES = ["review", "slow-suite"];
export const folderOf = (recipe) => resolve(import.meta.dirname, "../../../examples", recipe);
export const pageOf = (recipe) => fs.readFileSync(join(folderOf(recipe), "README.md"), "utf8");

export const blocksOf = (recipe, language = "sh") =>
  [...pageOf(recipe).matchAll(/^```(\w+)\n([^]*?)\n```$/gm)]
    .filter((match) => match[1] === language).map((match) => match[2]);

/** The settings that a page prints for `agentq.json`. */
export const settingsOf = (recipe) => JSON.parse(`{${blocksOf(recipe, "json")[0]}}`);

/** Someone with a home and a clone. Calling it runs a script there, demands its exit code, and returns its stdout. */
function userOf(origin, name) {
  const home = tempDir();
  const dir = join(home, "clone");
  git(home, "clone", "-q", origin, dir);
  write(home, ".gitconfig", `[user]\nname = ${name}\nemail = ${name}@example.com\n`);
  fs.mkdirSync(join(home, "bin"));
  fs.symlinkSync(binary(), join(home, "bin/agentq"));
  const env = {
    PATH: [join(home, "bin"), ...RECIPES.map(folderOf), "/usr/bin", "/bin"].join(":"),
    HOME: home,
    TMPDIR: process.env.TMPDIR ?? "/tmp",
    ORIGIN: origin,
    GIT_CONFIG_NOSYSTEM: "1",
    AGENTQ_POLL: "0.5",
    AGENTQ_LEASE_TTL: "8",
    ...commandRuntimeOptions(),
  };

  /** The script gets a process group of its own. */
  function start(script) {
    const child = spawn("sh", ["-ec", script], { cwd: dir, env, detached: true });
    const output = { stdout: "", text: "" };
    child.stdout.on("data", (chunk) => output.stdout += chunk);
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (chunk) => output.text += chunk);
    }
    const done = new Promise((resolve) => child.on("close", resolve));
    return { child, output, done };
  }

  async function run(script, expected = 0) {
    const { output, done } = start(script);
    assert.equal(await done, expected, `${script}\n${output.text}`);
    return output.stdout;
  }

  const install = (name, script) =>
    fs.writeFileSync(join(home, "bin", name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const tasks = async () =>
    (await run("agentq log --tasks -n 100 --json")).split("\n").filter(Boolean)
      .map((line) => JSON.parse(line)).reverse();
  return Object.assign(run, { start, install, tasks, dir, home, env });
}

/** It has the settings of `init`, and its required check fails if there is a file named `broken`. */
export function makeProject({ settings = {}, files = {} } = {}) {
  const root = tempDir();
  const initial = initFiles("test ! -e broken || { echo The build is broken.; exit 1; }");
  git(root, "init", "-q", "-b", "main", "seed");
  commit(join(root, "seed"), "Start", {
    "agentq.json": JSON.stringify({ ...JSON.parse(initial["agentq.json"]), ...settings }),
    ...files,
  });
  git(root, "clone", "-q", "--bare", "seed", "origin.git");
  const origin = join(root, "origin.git");
  return { origin, ada: userOf(origin, "ada"), bot: userOf(origin, "bot") };
}

/** Calls the stop hook as an agent program does, and returns its answer. */
export async function stop(
  user,
  {
    session = "one",
    cwd = user.dir,
    seconds = 60,
    tasks,
  } = {},
) {
  const event = JSON.stringify({
    hook_event_name: "Stop",
    session_id: session,
    cwd,
    background_tasks: tasks,
  });
  const output = await user(`cd /; echo '${event}' | agentq hook --wait ${seconds}`);
  return output ? JSON.parse(output) : {};
}
