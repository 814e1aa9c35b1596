/** Runs actionlint on the workflows that this project has and writes. `ACTIONLINT` names the program; else it is on PATH. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import process from "node:process";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";
import { parse } from "yaml";
import { tempDir, write } from "../helpers/git.ts";
import { landerWorkflow } from "../../src/landing/setup/init/workflow.ts";

function lint(input: string): [status: number | null, output: string] {
  const run = spawnSync(process.env.ACTIONLINT ?? "actionlint", ["-"], { input, encoding: "utf8" });
  assert.ok(!run.error, `set ACTIONLINT to the program: ${run.error}`);
  return [run.status, run.stdout + run.stderr];
}

const project = { has: () => false, read: () => "", list: () => [] };

for (const name of ["release", "macos", "test", "nightly"]) {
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

test("a release has each executable plain and compressed, with checksums of both", () => {
  const read = (path: string): string =>
    readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
  const { steps } = parse(read(".github/workflows/release.yml")).jobs.release;
  const { run } = steps.find(({ run }) => run?.includes("gzip"));
  const binaries = /^targets="(.*)"/m.exec(read("compile.sh"))[1].split(" ").map((target) =>
    `agentq-${target}`
  );
  const files = [...binaries, "agentq-source.tar.gz", "LICENSES.txt"];
  const cwd = tempDir();
  for (const name of files) write(cwd, name, name);
  assert.equal(spawnSync("bash", ["-ec", run], { cwd }).status, 0);
  assert.deepEqual(
    readFileSync(`${cwd}/SHA256SUMS`, "utf8").match(/\S+$/gm).sort(),
    [...files, ...binaries.map((name) => `${name}.gz`)].sort(),
  );
  for (const name of binaries) {
    assert.equal(String(gunzipSync(readFileSync(`${cwd}/${name}.gz`))), name);
  }
});
