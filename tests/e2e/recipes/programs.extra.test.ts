/** The recipes in the real agent programs, which have no network but a scripted model. program-story.ts has the steps. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { basename, join } from "node:path";
import process from "node:process";
import { installPackage } from "../../helpers/npm-packages.ts";
import { runIsolated } from "../../services/agents/isolated.ts";
import { PROGRAMS } from "../../services/agents/programs.ts";
import { binary } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";

// The stories need this program, and scripts/test/debian.ts installs what a test names.
execFileSync("jq", ["--version"]);

function play(name, story) {
  const program = PROGRAMS[name];
  const executable = join(installPackage(...program.package), program.executable);
  const script = join(import.meta.dirname, "program-story.ts");
  const { status, stdout, stderr } = runIsolated(["bun", script, name, story], {
    [basename(executable)]: executable,
    agentq: binary(),
    bun: process.execPath,
    node: String(execFileSync("node", ["-p", "process.execPath"])).trim(),
  });
  assert.equal(status, 0, stdout + stderr);
}

for (const name of ["Claude Code", "Codex"]) {
  scenario(`the stop hook sends ${name} back until its task lands`, () => play(name, "stop-hook"));
}

scenario("a refusal wakes an idle Claude Code", () => play("Claude Code", "wake"));

scenario("--wake lets claude -p exit", () => play("Claude Code", "single-prompt"));

scenario(
  "Claude Code reviews a change as data, without tools",
  () => play("Claude Code", "review"),
);
