/** Each step of a CI job that checks something is used or listed. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { readCi } from "../../../src/landing/setup/init/ci/steps.ts";
import { planChecks } from "../../../src/landing/setup/init/plan.ts";
import { projectOf } from "./project.ts";

async function plan(...commands) {
  const jobs = {
    test: { steps: commands.map((run) => ({ run })) },
    greet: { steps: [{ run: "./greet" }] },
  };
  const project = projectOf({
    "package.json": JSON.stringify({
      scripts: { "build-pages": "node pages", test: "node --test" },
    }),
    "yarn.lock": "",
    ".github/workflows/ci.yml": JSON.stringify({ on: "pull_request", jobs }),
  });
  const planned = planChecks(project, await readCi(project));
  const { settings } = planned;
  const leftOut = planned.leftOut(settings.verify.map(({ run }) => run));
  return [...settings.verify.map(({ run }) => run), leftOut.map(({ step }) => step)];
}

test("the value of an install's flag is no package", async () => {
  assert.deepEqual(
    await plan("yarn install --network-timeout 600000", "yarn build-pages", "yarn test"),
    ["yarn run build-pages", "yarn test", ["job greet: ./greet"]],
  );
});

test("preparations that are left out are listed, after the checks", async () => {
  assert.deepEqual(
    await plan("source env.sh", "./generate", "yarn build-pages", "yarn test", "./lint"),
    ["yarn run build-pages", "yarn test", [
      "./lint",
      "job greet: ./greet",
      "source env.sh",
      "./generate",
    ]],
  );
});

test("git diff --exit-code stays right behind an adopted step, and is listed otherwise", async () => {
  const [build, diff] = ["yarn run build-pages", "git diff --exit-code"];
  const greet = "job greet: ./greet";
  for (
    const [steps, ...expected] of [
      [[build, "echo done", diff, "yarn test"], `${build} && ${diff}`, "yarn test", [greet]],
      [[`${build} && ${diff} -- docs`], `${build} && ${diff} -- docs`, "yarn test", [greet]],
      [[build, `cd docs && ${diff} .`], `${build} && (cd docs && ${diff} .)`, "yarn test", [greet]],
      [["yarn test", diff, build], `yarn test && ${diff} && ${build}`, [greet]],
      [[build, "./generate", diff], build, "yarn test", [greet, "./generate", diff]],
      [[build, `${diff} origin/main`], build, "yarn test", [greet, `${diff} origin/main`]],
      [[build, `${diff} || true`], build, "yarn test", [greet, `${diff} || true`]],
    ]
  ) assert.deepEqual(await plan(...steps), expected, steps.join("; "));
});

test("a comparison is kept however the step spells its failure, unless it is only a condition", async () => {
  const [build, diff] = ["yarn run build-pages", "git diff --quiet HEAD -- dist"];
  // deno-fmt-ignore
  const rows = [
    [diff, true],
    [`${diff} && echo current`, true],
    [`${diff} || exit 1`, true],
    [`${diff} || (echo "Stale; build it" && exit 1)`, true],
    [`${diff} || { echo stale >&2; git diff; exit 1; }`, true],
    [`if ! ${diff}; then\n  echo 'Build it'\n  git status\n  exit 1\nfi`, true],
    [`${diff} || exit 0`, false],
    [`${diff} || echo changed=true >>$GITHUB_OUTPUT`, false],
    [`${diff} && echo same || echo changed`, false],
    [`${diff} && exit 0\ngit commit -am Build`, false],
    [`if ! ${diff}; then git commit -am Build; fi`, false],
    [`if ${diff}; then echo unchanged; exit 1; fi`, false],
  ];
  for (const [script, isKept] of rows) {
    const checks = (await plan(build, script)).slice(0, -1);
    assert.deepEqual(checks, [isKept ? `${build} && ${diff}` : build, "yarn test"], script);
  }
  assert.equal((await plan(`${build}\n${diff}`))[0], `${build} && ${diff}`);
});
