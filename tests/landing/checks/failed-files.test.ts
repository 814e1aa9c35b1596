import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { isTestFile } from "../../../src/landing/settings/test-files.ts";
import { failedFiles, isTracked } from "../../../src/landing/checks/runs/failed-files.ts";
import { project } from "./project.ts";
import { openRunner } from "./setting.ts";

const MODULES = {
  "go.mod": "module example.com/totals",
  "api/go.mod": "module example.com/totals/api",
};
// deno-fmt-ignore
const paths = [
  "t/test_a.py", "t/test_b.py", "t/helper.py", "src/a.js", "web/t/a.test.js", "web/[id]/b.test.js", "test.js", "all.test.mjs",
  "all_test.go", "api/store/all_test.go", ...Object.keys(MODULES),
];
const logOf = (tool) => fs.readFileSync(new URL(`logs/${tool}.txt`, import.meta.url), "utf8");

test("a failure yields the commit's test files that failed, and no others", () => {
  // deno-fmt-ignore
  for (const [log, expected, command = "test"] of [
    ["t/test_a.py::test_a FAILED [ 50%]\nt/test_b.py::test_b XFAIL\nSKIPPED [1] t/test_b.py:3: slow", "t/test_a.py"],
    ["t/test_b.py ... [ 50%]\nSUBFAILED(i=1) t/test_a.py::T::test_a - AssertionError", "t/test_a.py"],
    ["FAIL unit tests web/t/a.test.js\n  at f (web/t/a.test.js:1:2)", "web/t/a.test.js"],
    ["FAILED t/test_a.py::test_a - FileNotFoundError: t/test_b.py", "t/test_a.py"],
    ["ERROR could not read t/test_b.py\n✖ leaves out web/t/a.test.js", ""],
    ["t/test_b.py:1:1: F401 unused\nt/test_b.py:3: error: no\n --> t/test_b.py:1:1", ""],
    ["___ test_a ___\nt/test_a.py:3: \n_ _ _ _\nt/test_b.py:9: KeyError", "t/test_a.py"],
    ['Traceback (most\nFile "t/test_a.py", line 3\n  f()\nFile "t/test_b.py", line 9', "t/test_a.py"],
    ["at f (t/a.test.js:1:2)\nat g (src/a.js:1:2)\nat h (all.test.mjs:1:2)", "all.test.mjs"],
    ["web test:  FAIL  t/a.test.js > a", "t/a.test.js"],
    ['File "/project/t/test_a.py", line 3\nFile "/project/t/helper.py", line 9', "t/test_a.py"],
    ["at f (/project/web/t/a.test.js:1:2)", "t/a.test.js", "cd web && test"],
    ["at f (/project/node_modules/x/test.js:1:2)\nat g (/project/src/a.js:1:2)", ""],
    ["FAIL unit tests gone.test.js web/[id]/b.test.js", ""],
    [logOf("node-tap"), "all.test.mjs"],
    [logOf("mocha"), "test.js"],
    [logOf("go"), "./"],
    ["all_test.go:3: no\nFAIL\texample.com/totals/api/store\t0.1s", "./store/"],
    ["all_test.go:3: no\nFAIL\texample.com/totals/../x\nFAIL\texample.com/other", ""],
  ]) {
    const files = failedFiles(log.split("\n"), { top: "/project", command, paths, read: (path) => MODULES[path] });
    assert.equal(files.join(" "), expected, log);
    assert.ok(files.every((name) => isTracked(name, paths)), log);
  }
  assert.ok(!isTracked("./gone/", paths));
});

test("test files are known by their names or folders", () => {
  const tests = ["a.spec.tsx", "a_test.go", "x/test_a.py", "ATest.java", "x/__tests__/a.js"];
  const others = ["latest.js", "contest/a.py", "tests/data.json", "specs/plan.md"];
  assert.deepEqual([...tests, ...others].filter(isTestFile), tests);
});

test("a linter that skips probes gets none for an error in a test file", async () => {
  const { machine, base, candidate } = project();
  const commit = candidate({ "t/test_a.py": "text" });
  const { request, run } = await openRunner(machine);
  const fail = "echo t/test_a.py:1:1; echo Found 1 error.; false";
  async function namesOf(command) {
    const { outcome } = await run(await request(base, [commit], command));
    return outcome.failedTests;
  }
  assert.deepEqual(await namesOf(`${fail} $AGENTQ_FAILED`), ["t/test_a.py"]);
  assert.equal(await namesOf(`if [ -z "$AGENTQ_FAILED" ]; then ${fail}; fi`), undefined);
});
