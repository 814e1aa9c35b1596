/** What `init` puts into `setup`, and what every run repeats. tests/ecosystems/offline.test.ts runs the commands. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { planChecks } from "../../../src/landing/setup/init/plan.ts";
import { asConfig, projectOf } from "./project.ts";

const plan = (files, verifyCmd = undefined, options = undefined) =>
  planChecks(projectOf(files), { jobs: [], unread: [] }, verifyCmd, options);

function assertPlanned(rows, verifyCmd = undefined) {
  for (const [files, ...expected] of rows) {
    const { setup, verify } = asConfig(plan(files, verifyCmd).settings);
    const cleaning = setup?.cleanAfter ? ", then clean" : "";
    assert.deepEqual([setup && setup.run + cleaning, ...verify], expected);
  }
}

const node = (scripts, more = {}) => ({
  "package.json": JSON.stringify({ scripts: { test: "x", ...scripts }, ...more }),
});
const npm = (...args) => ({ ...node(...args), "package-lock.json": "" });
const BUILDS = { prepare: "tsc" };
const CI = "npm ci --no-audit --no-fund --include=dev";
const PREPARE = "npm run --if-present prepare";
const GO = { "go.mod": "", "a_test.go": "" };

test("setup fetches the dependencies wherever the ecosystem can", () => {
  assertPlanned([
    [GO, "go mod download", "go test ./..."],
    [{ ...GO, "vendor/modules.txt": "" }, null, "go test ./..."],
    [{ ...GO, "go.work": "use ." }, null, "go test ./..."],
    [
      { Gemfile: "", "bin/rails": "" },
      "bundle install, then clean",
      "(bundle check || bundle install)",
      "bundle exec rails test",
    ],
    [
      { "a.csproj": "" },
      "dotnet restore a.csproj, then clean",
      "dotnet build a.csproj && dotnet test --no-build a.csproj",
    ],
    [
      { "deno.json": "{}", "deno.lock": '{\n"version": "5"}', "a_test.ts": "" },
      "deno install, then clean",
      "deno test -A",
    ],
    [{ "build.gradle": "" }, null, "gradle --no-daemon test"],
  ]);
});

test("a fetch has the options and variables of the checks, and needs no tool that they do not call", () => {
  const setupFor = (files, check) => plan(files, check).settings.setup?.run;
  assert.equal(
    setupFor({ "pom.xml": "" }, "mvn -s ci.xml -Pfast verify"),
    "mvn -B -s ci.xml -Pfast test-compile && mvn -B -s ci.xml -Pfast -q --fail-never verify " +
      "'-Dtest=*#fetchOnly' -Dsurefire.failIfNoSpecifiedTests=false -DskipITs",
  );
  assert.equal(setupFor(GO, "GOPRIVATE=a go test"), "(export GOPRIVATE=a && go mod download)");
  assert.equal(setupFor({ ...GO, Makefile: "all:\n\tgo vet" }, "make all"), "go mod download");
  assert.equal(setupFor(GO, "bazel test //..."), undefined);
});

test("the project's own install scripts run again as a check", () => {
  assertPlanned([
    [npm(BUILDS), `${CI}, then clean`, PREPARE, "npm test"],
    [
      npm({ prepare: "husky", postinstall: "x" }),
      `${CI}, then clean`,
      "npm run --if-present postinstall",
      "npm test",
    ],
    [
      { ...node(BUILDS), "yarn.lock": "" },
      "env -u NODE_ENV yarn install --frozen-lockfile, then clean",
      `(! grep -q '"prepare" *:' package.json || yarn run prepare)`,
      "yarn test",
    ],
  ]);
  assertPlanned(
    [[npm(BUILDS), `${CI}, then clean`, `${PREPARE} || exit; npm x; npm y`]],
    "npm x; npm y",
  );
});

test("an install that cannot be separated from its build stays a check, and setup fills the cache", () => {
  const native = { ...npm({}), "binding.gyp": "" };
  const copied = npm({}, { dependencies: { a: "file:a" } });
  const others = [
    npm({ postinstall: "patch-package --patch-dir tools" }),
    npm({ postinstall: "node scripts/fix.js" }),
    { ...npm(BUILDS), ".npmrc": "ignore-scripts=true" },
    { ...npm(BUILDS), "tsconfig.json": '{"tsBuildInfoFile": "node_modules/.cache/info"}' },
    {
      ...npm({}, { workspaces: ["p/*"] }),
      "p/a/package.json": JSON.stringify({ scripts: BUILDS }),
    },
  ];
  assertPlanned(
    [native, copied, ...others].map((one) => [one, `${CI}, then clean`, `${CI} && npm test`]),
  );
  assert.deepEqual(plan(native, "npm test").settings.setup, { run: CI, inputs: ["**"] });
});

test("nothing is cleaned away that the checks need from another part of the setup", () => {
  const { settings } = plan({ ...npm(BUILDS), ".gitmodules": '[submodule "a"]' });
  assert.deepEqual([settings.setup.cleanAfter, settings.verify], [undefined, [{
    run: `${CI} && npm test`,
  }]]);
  const versioned = { "pyproject.toml": '[tool.x]\nversion_file = "v.py"', "test_a.py": "" };
  assert.equal(plan({ ...npm(BUILDS), ...versioned }).settings.setup.cleanAfter, undefined);
});

test("settings that admit older landers cannot clean", () => {
  const { settings } = plan(npm(BUILDS), undefined, { installsEarly: false });
  assert.deepEqual([settings.setup, settings.verify], [undefined, [{ run: `${CI} && npm test` }]]);
  assert.throws(
    () => asConfig({ ...plan(npm(BUILDS)).settings, requires: "0.13" }),
    /"cleanAfter", which needs "requires": "0.15"/,
  );
});
