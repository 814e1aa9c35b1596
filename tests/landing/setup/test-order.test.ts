import assert from "node:assert/strict";
import { test } from "node:test";
import { stringify } from "yaml";
import { readCi } from "../../../src/landing/setup/init/ci/steps.ts";
import { planChecks } from "../../../src/landing/setup/init/plan.ts";
import { ownChecks, projectOf } from "./project.ts";

test("tests that also build stay ahead of a later package's build", async () => {
  const steps = [["core", "test"], ["web", "run build"], ["web", "test"]]
    .map(([folder, words]) => ({ run: `npm ${words}`, "working-directory": folder }));
  for (
    const [script, first] of [["npm run build && node --test", /^cd core .*npm test/], [
      "node --test",
      /^cd web .*run build/,
    ]]
  ) {
    const project = projectOf({
      "core/package.json": JSON.stringify({ scripts: { test: script, build: "node b.js" } }),
      "web/package.json": JSON.stringify({ scripts: { test: "node --test", build: "node b.js" } }),
      ".github/workflows/ci.yml": stringify({ on: "pull_request", jobs: { a: { steps } } }),
    });
    const { verify } = planChecks(project, await readCi(project)).settings;
    assert.match(ownChecks(verify)[0].run, first);
  }
});
