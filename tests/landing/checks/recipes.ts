/** Runs the manual's recipes for `rerun` with the real tools. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { testFileOf } from "../../../src/landing/checks/runs/failure-names.ts";
import { tempDir } from "../../helpers/git.ts";
import { project } from "./project.ts";
import { openRunner } from "./setting.ts";

/** A check with this command, and the manual's `rerun` for it. */
export function recipeFor(suite: string, run: string, prefix = "") {
  const page = fs.readFileSync(
    new URL("../../../docs/reference/checks.md", import.meta.url),
    "utf8",
  );
  const recipe = new RegExp(`^\\| ${suite}.* \\| \`(.*)\` \\|$`, "m").exec(page)[1];
  return { run: prefix + run, rerun: prefix + recipe };
}

/** @param testFile returns the path and text of a test that creates the file `mark`, and then passes or fails */
export async function assertNarrows(
  { run: command, rerun },
  testFile,
  otherFiles = {},
): Promise<void> {
  const marks = tempDir();
  const names = ["bad", "good", "worse"];
  const files = names.map((name) => testFile(name, join(marks, name), name === "good"));
  const settings = JSON.stringify({ requires: "0.13", verify: [{ run: command, rerun }] });
  const { machine, base, candidate } = project({ "agentq.json": settings });
  const commit = candidate({ ...otherFiles, ...Object.fromEntries(files) });
  const { request, run } = await openRunner(machine);
  const wanted = await request(base, [commit], null);
  const whole = (await run(wanted)).outcome;
  assert.deepEqual(fs.readdirSync(marks).sort(), names, whole.report);
  for (const name of names) fs.rmSync(join(marks, name));

  const tests = [...new Set(whole.failedTests.flatMap((name) => testFileOf(name) ?? []))];
  const probe = (await run({ ...wanted, subject: { ...wanted.subject, tests } })).outcome;
  assert.deepEqual(fs.readdirSync(marks).sort(), ["bad", "worse"], whole.report + probe.report);
  assert.notEqual(probe.failed, null);
}
