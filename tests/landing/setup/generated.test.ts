/** `init` lets agentq compare the files that the CI compares after a build. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { readCi } from "../../../src/landing/setup/init/ci/steps.ts";
import { initialSettings } from "../../../src/landing/setup/init/initial-settings.ts";
import { planChecks } from "../../../src/landing/setup/init/plan.ts";
import { asConfig, projectOf } from "./project.ts";

const BUILD = "yarn run build";

async function plan(commands, { folder = "", verifyCmd } = {}) {
  const scripts = { build: "node bundle", "build:api": "node api", test: "node --test" };
  const files = {
    "package.json": JSON.stringify({ scripts }),
    "yarn.lock": "",
    "dist/all.js": "",
    "src/api.js": "",
    "lib/own.js": "",
    "README.md": "",
  };
  const steps = commands.map((run) => ({ run, "working-directory": folder || "." }));
  const project = projectOf({
    ...Object.fromEntries(Object.entries(files).map(([path, text]) => [folder + path, text])),
    ".github/workflows/ci.yml": JSON.stringify({ on: "pull_request", jobs: { test: { steps } } }),
  });
  const planned = planChecks(project, await readCi(project), verifyCmd);
  const { verify, regenerate } = asConfig(initialSettings(planned.settingsWithProbes, null, false));
  return { ...planned, verify, compared: regenerate.filter(({ compare }) => compare) };
}

test("a comparison of named paths after a build becomes an entry of regenerate", async () => {
  for (
    const [diff, paths] of [
      ["git diff --exit-code -- dist", ["/dist"]],
      ["git --no-pager diff --quiet HEAD ./dist/ src/api.js", ["/dist", "/src/api.js"]],
      ["cd dist && git diff --stat --exit-code .", ["/dist"]],
    ]
  ) {
    const { verify, compared, leftOut, warnings } = await plan([BUILD, diff, "yarn test"]);
    assert.deepEqual(verify, [BUILD, "yarn test"], diff);
    assert.deepEqual(compared, [{ paths, run: BUILD, compare: true }]);
    assert.deepEqual([leftOut(verify), warnings], [[], []]);
  }
});

test("the generator has the builds before the comparison, and runs from the top", async () => {
  const steps = ["yarn build:api", BUILD, "git diff --exit-code dist", "yarn test"];
  assert.deepEqual((await plan(steps, { folder: "web/" })).compared, [
    { paths: ["/web/dist"], run: `cd web && yarn run build:api && ${BUILD}`, compare: true },
  ]);
});

test("any other comparison stays as the CI has it", async () => {
  for (
    const operands of ["", ".", "-- src", "README.md", "-w dist", "-- ':!src'", "-- dist missing"]
  ) {
    const diff = `git diff --exit-code ${operands}`.trim();
    const { verify, compared, warnings } = await plan([BUILD, diff, "yarn test"]);
    assert.deepEqual([verify[0], compared], [`${BUILD} && ${diff}`, []]);
    assert.match(warnings.join(), /needs git.*"compare": true/);
  }
  const diff = "git diff --exit-code dist";
  assert.deepEqual((await plan([BUILD, "git diff --exit-code lib", "yarn test"])).compared, []);
  assert.deepEqual((await plan([BUILD, diff, "yarn build:api", "yarn test"])).compared, []);
  assert.deepEqual((await plan(["yarn test", diff])).verify, [`yarn test && ${diff}`]);
  assert.deepEqual((await plan([BUILD, diff], { verifyCmd: "true" })).compared, []);
});

test("init still recognizes the checks that it wrote with git diff", async () => {
  const diff = "git diff --exit-code dist";
  const { earlier } = await plan([BUILD, diff, "yarn test"]);
  const written = earlier.map((checks) => checks.map(({ run }) => run).join("\n"));
  assert.ok(written.includes(`${BUILD} && ${diff}\nyarn test`));
});

test("where only the host checks, nothing is compared", async () => {
  const { settings } = await plan([BUILD, "git diff --exit-code dist"]);
  const hosted = initialSettings(settings, { host: "github", checks: ["test"] }, false);
  assert.ok(!asConfig(hosted).regenerate.some(({ compare }) => compare));
});
