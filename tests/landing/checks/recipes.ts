/** Runs the manual's recipes for `$AGENTQ_FAILED` with the real tools. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { testFileOf } from "../../../src/landing/checks/runs/failure-names.ts";
import { SKILL } from "../../../src/landing/setup/init/instructions.ts";
import { inWholeRun } from "../../../src/landing/setup/init/probes/spelling.ts";
import { tempDir } from "../../helpers/git.ts";
import { project } from "./project.ts";
import { openRunner } from "./setting.ts";

/** The recipe for this command, which the set-up prompt must have too. */
export function recipeFor(suite: string, command: string): string {
  const page = fs.readFileSync(
    new URL("../../../docs/reference/checks.md", import.meta.url),
    "utf8",
  );
  const recipe = new RegExp(`^\\| ${suite}.* \\| \`(.*)\` \\|$`, "m").exec(page)[1];
  assert.ok(SKILL.includes(`\`${recipe}\``), recipe);
  assert.equal(inWholeRun(recipe), command);
  return recipe;
}

/** @param testFile returns the path and text of a test that creates the file `mark`, and then passes or fails */
export async function assertNarrows(check: string, testFile, otherFiles = {}): Promise<void> {
  const marks = tempDir();
  const names = ["bad", "good", "worse"];
  const files = names.map((name) => testFile(name, join(marks, name), name === "good"));
  const { machine, base, candidate } = project();
  const commit = candidate({ ...otherFiles, ...Object.fromEntries(files) });
  const { request, run } = await openRunner(machine);
  const wanted = await request(base, [commit], check);
  const whole = (await run(wanted)).outcome;
  assert.deepEqual(fs.readdirSync(marks).sort(), names, whole.report);
  for (const name of names) fs.rmSync(join(marks, name));

  const tests = [...new Set(whole.failedTests.flatMap((name) => testFileOf(name) ?? []))];
  const probe = (await run({ ...wanted, subject: { ...wanted.subject, tests } })).outcome;
  assert.deepEqual(fs.readdirSync(marks).sort(), ["bad", "worse"], whole.report + probe.report);
  assert.notEqual(probe.failed, null);
}
