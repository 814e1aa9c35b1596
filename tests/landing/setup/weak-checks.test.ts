import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { strictScript } from "../../../src/landing/checks/runs/strict-script.ts";
import { weakChecksIn } from "../../../src/landing/setup/init/weak-checks.ts";
import { projectOf } from "./project.ts";

const problems = (run, files = {}) =>
  weakChecksIn(projectOf({ ...files, "agentq.json": JSON.stringify({ verify: [{ run }] }) }))
    .map(({ problem }) => problem);

test("a check gets a warning exactly if the shell loses its failure", () => {
  for (
    const command of [
      "false 2>&1 | tail -20",
      "cd . && A=1 false |\n tee /dev/null",
      "set -e; false | cat",
      "false\ntrue",
      "false | sort",
      "true\nfalse; true",
      "cd . && false; echo done",
      "for a in false true; do $a; done",
      "false",
      "false;\n# a; b | c\n",
      "false &&\n true",
      "false \\\n true",
      "set -eu\nfalse\ntrue",
      "set -e\nfalse && echo passed\necho done",
      "set -e\ncd . && false\necho done",
      "false || exit 1; true",
      "false; code=$?; true; exit $code",
      "cd .; export A=1; B=2\nfalse",
      "false 'a|b' \"c;d\" \\; $(true | true)",
      "echo a | xargs false",
      "if true; then false; else true; fi",
      "{ false; } && true",
      "true &\nfalse",
      "bash -o pipefail -c 'false | cat'",
    ]
  ) {
    const isLost = spawnSync("sh", ["-c", strictScript(command)]).status === 0;
    assert.equal(problems(command).length, Number(isLost), command);
  }
});

test("a test system is passed over unless a check or its script mentions it", () => {
  const files = {
    Makefile: ".PHONY: test\ntest:\n\t./demo\n",
    "CMakeLists.txt": "project(x C)\nenable_testing()\n",
  };
  assert.deepEqual(problems("make test", files), [
    "no check seems to run the project's CMake tests",
  ]);
  assert.deepEqual(
    problems("make test", { ...files, Makefile: ".PHONY: test\ntest:\n\tctest\n" }),
    [],
  );
  assert.deepEqual(problems("./ci.sh", { ...files, "ci.sh": "ctest\n" }), []);
  assert.deepEqual(problems("make test", { ...files, "CMakeLists.txt": "project(x C)\n" }), []);
  assert.deepEqual(problems("cargo test", { "package.json": '{"scripts":{"test":"node t.js"}}' }), [
    "no check seems to run the project's JavaScript tests",
  ]);
});

test("a package whose tests no check runs is named", () => {
  const scripts = { test: "vitest", "test:docs": "node docs.js", lint: "eslint ." };
  const web = { "web/package.json": JSON.stringify({ scripts }), "web/a.test.js": "" };
  const files = {
    ...web,
    "go.mod": "",
    "a_test.go": "",
    "db/a_test.go": "",
    Makefile: "all:\n\tgo test ./...\n\tcd web && npm test",
  };
  const [go, js] = ["the project's Go tests", "the JavaScript tests in web/"];
  for (
    const [check, ...missing] of [
      ["make"],
      ["go test -race ./... && (cd web && npx vitest run)"],
      ["go vet ./... && npm --prefix web test", go],
      ["go test ./... && cd web && npm run lint && npm run test:docs", js],
      ["go test ./db", `all of ${go}`, js],
    ]
  ) {
    assert.deepEqual(
      problems(check, files),
      missing.map((tests) => `no check seems to run ${tests}`),
      check,
    );
  }
});

test("tests in a language that init does not know are named too", () => {
  const files = { "package.json": '{"scripts":{"test":"node t.js"}}', "tests/ATest.php": "" };
  assert.deepEqual(problems("npm test", files), [
    "no check seems to run tests such as tests/ATest.php",
  ]);
  assert.deepEqual(problems("npm test && vendor/bin/phpunit", files), []);
  const ports = { "rust/Cargo.toml": "", "c/tests.c": "", "js/tests.js": "" };
  assert.deepEqual(problems("(cd rust && cargo test) && cd js && node tests.js", ports), [
    "no check seems to run tests such as c/tests.c",
  ]);
});

test("a target of make gets a warning if a folder of its name would turn it off", () => {
  const isWarned = (Makefile, run = "make test") =>
    problems(run, { Makefile }).some((problem) => problem.endsWith("were called test"));
  assert.ok(isWarned(".PHONY: clean\ntest: app\n\tpytest\n"));
  assert.ok(isWarned("test:\n\tpytest\n", "make lint && make -j2 test"));
  assert.ok(!isWarned(".PHONY: clean \\\n  test\ntest:\n\tpytest\n"));
  assert.ok(!isWarned("test: test.c\n\tcc -o $@ test.c\n"));
  assert.ok(!isWarned("test: unit\nunit:\n\tpytest\n"));
});
