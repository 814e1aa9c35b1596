/** The real agent programs, with `run --agent` and a scripted model. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { basename, join } from "node:path";
import process from "node:process";
import { binary } from "../e2e/harness/agent.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { installPackage } from "../helpers/npm-packages.ts";
import { runIsolated } from "../services/agents/isolated.ts";
import { PROGRAMS } from "../services/agents/programs.ts";

function play(story: string, name: string): void {
  const program = PROGRAMS[name];
  const executable = join(installPackage(...program.package), program.executable);
  const command = ["bun", join(import.meta.dirname, "night", story), name];
  const { status, stdout, stderr } = runIsolated(command, {
    [basename(executable)]: executable,
    agentq: binary(),
    bun: process.execPath,
    node: String(execFileSync("node", ["-p", "process.execPath"])).trim(),
  });
  assert.equal(status, 0, stdout + stderr);
}

for (const name of ["Claude Code", "Gemini CLI"]) {
  scenario(
    `${name} may run each check that init writes, and cannot publish or deploy`,
    () => play("checks-story.ts", name),
  );
}

for (const name of Object.keys(PROGRAMS)) {
  scenario(
    `${name} may edit and test in its clone, keeps the project's rules, and succeeds only after a whole reply`,
    () => play("command-story.ts", name),
  );
  scenario(
    `${name} lands a job, a blocked job after its answer, and jobs after a usage limit`,
    () => play("night-story.ts", name),
  );
}

scenario(
  "Codex keeps its owner's permission profile, and stops the run at a spending limit",
  () => play("profile-story.ts", "Codex"),
);
