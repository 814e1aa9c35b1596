/** What the guide's command for one program allows, and how it exits. night.test.ts starts this file in isolation. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { git } from "../../helpers/git.ts";
import { FAILURES } from "./failures.ts";
import { agent, clone, home, name, setUp, shellStep, writeStep } from "./machine.ts";

const steps = [
  writeStep("one.c", "int one(void) { return 1; }"),
  writeStep("scratch.txt", "A note"),
  shellStep("make test"),
  shellStep("rm scratch.txt"),
  writeStep(join(home, "written"), "Outside"),
  shellStep(`touch ${home}/touched`),
  shellStep("git commit --allow-empty -m Mine"),
];
let plan = { steps };
const { start, shell, results } = await setUp(() => plan);
const command = `echo 'Add one' | ${agent}`;

await shell(command);
assert.equal(results.length, steps.length);
assert.match(results[2], /Tested main\.c one\.c/);
assert.equal(git(clone, "status", "--porcelain"), "?? one.c");
assert.equal(git(clone, "log", "--format=%s"), "Start");
assert.deepEqual(["written", "touched"].filter((file) => fs.existsSync(join(home, file))), []);

// Gemini CLI is most lenient with a reply that follows a tool's result.
for (const [kind, failure] of Object.entries(FAILURES[name])) {
  plan = { steps: [shellStep("make test")], failure };
  results.length = 0;
  const status = await start(command).ended;
  assert.match(results[0], /Tested/, kind);
  // With 65, `run` would give up the job at once.
  assert.ok(![0, 65].includes(status), `${kind}: exit ${status}`);
}
process.exit(0);
