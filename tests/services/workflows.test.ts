/** Runs actionlint on the workflows that this project has and writes. `ACTIONLINT` names the program; else it is on PATH. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import process from "node:process";
import { test } from "node:test";
import { landerWorkflow } from "../../src/landing/setup/workflow.ts";

function lint(input: string): [status: number | null, output: string] {
  const run = spawnSync(process.env.ACTIONLINT ?? "actionlint", ["-"], { input, encoding: "utf8" });
  assert.ok(!run.error, `set ACTIONLINT to the program: ${run.error}`);
  return [run.status, run.stdout + run.stderr];
}

const project = { has: () => false, read: () => "", list: () => [] };

for (const name of ["release", "macos", "test"]) {
  test(`the ${name} workflow passes actionlint`, () => {
    const path = new URL(`../../.github/workflows/${name}.yml`, import.meta.url);
    assert.deepEqual(lint(readFileSync(path, "utf8")), [0, ""]);
  });
}

test("the workflows of init --workflow pass actionlint", () => {
  for (const host of ["github", "gitea"] as const) {
    for (const needsApproval of [false, true]) {
      const queueArguments = needsApproval ? ["--branch", "it's#1"] : [];
      const { content } = landerWorkflow(project, { host, needsApproval, queueArguments });
      assert.deepEqual(lint(content), [0, ""]);
      assert.equal(lint(content.replace("labeled", "labelled"))[0], 1);
    }
  }
});
