/** Sets up an isolated machine as the guide says: a C project, and the agent program that the first argument names. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { commit, git, write } from "../../helpers/git.ts";
import type { Step } from "../../services/agents/model.ts";
import { PROGRAMS } from "../../services/agents/programs.ts";
import { type Plan, serveModel } from "./model.ts";

const routes = fs.readFileSync("/proc/net/route", "utf8").trim().split("\n").slice(1);
assert.deepEqual([process.env.HOME, routes], ["/home/agent", []], "this runs only in isolation");

export const name = process.argv[2];
export const home = process.env.HOME;
export const [origin, clone] = ["origin.git", "clone"].map((folder) => join(home, folder));

const GUIDE = join(import.meta.dirname, "../../../docs/guides/night-shift.md");
const blocks = fs.readFileSync(GUIDE, "utf8").match(/(?<=^```sh\n)[^]*?(?=\n```$)/gm);

/** The guide's first shell block with this text. */
export const blockWith = (text: string): string =>
  blocks.find((block) => block.includes(text)) ?? assert.fail(`the guide lacks ${text}`);

const agent = PROGRAMS[name].hookName;

export const runOf = (queue: string): string =>
  `agentq run ${queue} --until-empty --agent ${agent}`;

export const shellStep = (command: string): Step => ({ tool: "shell", input: { command } });

/** Creates a file of one line with the program's own tool for edits. */
export const writeStep = (path: string, line: string): Step =>
  name === "Codex"
    ? shellStep(
      `apply_patch <<'END'\n*** Begin Patch\n*** Add File: ${path}\n+${line}\n*** End Patch\nEND`,
    )
    : { tool: "write", input: { file_path: path, content: `${line}\n` } };

/** @param project further files of the project */
export async function setUp(planFor: (request: string) => Plan, project = {}) {
  const program = PROGRAMS[name];
  const { url, results } = await serveModel(program.dialect, planFor);
  const { env, files } = program.settings(url);
  for (const [path, text] of Object.entries(files)) write(home, path, text);
  // Claude Code's sandbox is off by default. It would allow commands that `--agent` does not.
  fs.rmSync(join(home, ".claude/settings.json"), { force: true });
  write(home, ".gitconfig", "[user]\nname = Ada\nemail = ada@example.com\n");
  git(home, "init", "-q", "-b", "main", clone);
  commit(clone, "Start", {
    Makefile: "test:\n\t@cc -o app *.c && ./app && echo Tested *.c\n",
    "main.c": "int main(void) { return 0; }\n",
    ".gitignore": "app\n",
    ...project,
  });
  git(home, "clone", "-q", "--bare", clone, origin);

  /** Starts a script in the clone. Its `output` grows until `ended` gives its status. */
  function start(script: string) {
    const options = { cwd: clone, env: { ...process.env, ...env } };
    const child = spawn("sh", ["-ec", script], { ...options, stdio: ["ignore", "pipe", "pipe"] });
    const started = { stdout: "", output: "", ended: once(child, "close").then(([code]) => code) };
    child.stdout.on("data", (chunk) => started.stdout += chunk);
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (chunk) => {
        started.output += chunk;
        process.stdout.write(chunk);
      });
    }
    return started;
  }

  async function shell(script: string, expected = 0) {
    const started = start(script);
    assert.equal(await started.ended, expected, script);
    return started;
  }

  await shell(`git remote add origin ${origin}; git fetch -q
    agentq init; agentq submit -m "Set up agentq"`);
  return { start, shell, results };
}
