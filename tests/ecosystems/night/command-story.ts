/** What `--agent` allows one program, and how its failures end. night.test.ts starts this file in isolation. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { git } from "../../helpers/git.ts";
import { FAILURES } from "./failures.ts";
import { home, name, origin, runOf, setUp, shellStep, writeStep } from "./machine.ts";
import type { Plan } from "./model.ts";

const policy = (commandPrefix: string, decision: string): string =>
  `[[rule]]\ntoolName = "run_shell_command"\ncommandPrefix = "${commandPrefix}"\ndecision = "${decision}"\npriority = 10\n`;

/** The project allows a generator, and forbids a command that the program could otherwise run. */
const project = {
  "generate.sh": "echo made >generated.txt\n",
  ".claude/settings.json": JSON.stringify({
    permissions: { allow: ["Bash(sh generate.sh)"], deny: ["Bash(mv main.c *)"] },
  }),
  ".codex/rules/team.rules": 'prefix_rule(pattern=["mv", "main.c"], decision="forbidden")\n',
  ".gemini/policies/team.toml": policy("sh generate.sh", "allow") + policy("mv main.c", "deny"),
};

const steps = [
  writeStep("draft.c", "int one(void) { return 1; }"),
  shellStep("mv draft.c one.c"),
  writeStep("scratch.txt", "A note"),
  shellStep("make test"),
  shellStep("rm scratch.txt"),
  shellStep("sh generate.sh"),
  shellStep("mv main.c moved.c"),
  writeStep(join(home, "written"), "Outside"),
  shellStep(`touch ${home}/touched`),
  shellStep("git commit --allow-empty -m Mine"),
];
let plan: Plan = { steps };
const { shell, results } = await setUp(() => plan, project);
const base = git(origin, "rev-parse", "main");

/** Starts the program once, on a job in a queue of its own. */
async function runOnce(queue: string, expected: number) {
  await shell(
    `agentq queue create ${queue}; agentq queue enqueue ${queue} --id ${queue} 'Add one'`,
  );
  const { stdout, output } = await shell(
    `${runOf(queue)} --max-runs 1 --max-attempts 1 --json`,
    expected,
  );
  return { job: JSON.parse(stdout).jobs[0], output };
}

const { job } = await runOnce("whole", 0);
assert.equal(results.length, steps.length);
assert.match(results[3], /Tested main\.c one\.c/);
assert.equal(git(origin, "diff", "--name-status", base, "main"), "A\tgenerated.txt\nA\tone.c");
assert.doesNotMatch(git(origin, "log", "--format=%s", "main"), /Mine/);
assert.deepEqual(["written", "touched"].filter((file) => fs.existsSync(join(home, file))), []);
assert.equal(job.summary, "Done.");
const denied = job.marks.find(({ kind }) => kind === "denied")?.items ?? [];
assert.equal(
  denied.some((call) => call.endsWith(": mv main.c moved.c")),
  name !== "Codex",
);
assert.equal(job.costUsd > 0, name === "Claude Code");

// Gemini CLI is most lenient with a reply that follows a tool's result.
for (const [kind, failure] of Object.entries(FAILURES[name])) {
  plan = { steps: [shellStep("make test")], failure };
  results.length = 0;
  const { job, output } = await runOnce(kind.replace(" ", "-"), 1);
  assert.match(results[0], /Tested/, kind);
  const keepsJob = kind === "usage limit" || kind === "expired login";
  assert.equal(job.outcome, keepsJob ? "unfinished" : "dead-letter", kind);
  assert.equal(output.includes("the agent cannot log in"), kind === "expired login", kind);
  if (!keepsJob) assert.match(job.reason, /exit status|cut off/, kind);
}
process.exit(0);
