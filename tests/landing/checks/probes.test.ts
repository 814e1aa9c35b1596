/** What a probe's checks get in `$AGENTQ_FAILED`. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { failedTests, testFileOf } from "../../../src/landing/checks/runs/failure-names.ts";
import { project } from "./project.ts";
import { openRunner } from "./setting.ts";

const filesIn = (
  lines,
) => [...new Set(failedTests(lines).flatMap((name) => testFileOf(name) ?? []))];

test("the logs of Jest, Vitest and pytest name their test files, and a compiler's names none", () => {
  const logOf = (tool) => fs.readFileSync(new URL(`logs/${tool}.txt`, import.meta.url), "utf8");
  for (const tool of ["jest", "vitest", "pytest"]) {
    assert.match(
      filesIn(logOf(tool).split("\n")).join(),
      /^[\w./-]*test[\w./-]*\.(js|ts|mjs|py)$/,
      tool,
    );
  }
  assert.deepEqual(filesIn(logOf("tsc").split("\n")), []);
  const lines = [
    "FAIL |web| src/a.test.ts > adds",
    "ERROR tests/test_b.py",
    "rspec ./spec/c_spec.rb:4 # adds",
  ];
  assert.deepEqual(filesIn(lines).sort(), ["spec/c_spec.rb", "src/a.test.ts", "tests/test_b.py"]);
  for (const project of ["unit tests", " api: unit (node 20) ", "|unit tests|"]) {
    assert.deepEqual(filesIn([`FAIL ${project} a.test.js > reads b.test.js`]), ["a.test.js"]);
  }
});

test("many failures in one file do not crowd out another file", () => {
  const many = Array.from({ length: 20 }, (_, i) => [`FAILED a.py::test_${i}`, `● a title ${i}`])
    .flat();
  assert.deepEqual(filesIn([...many, "FAILED z.py::test_last"]), ["a.py", "z.py"]);
});

test("a probe gets only plain paths of its commit, and records no pass", async () => {
  const { machine, base, candidate } = project();
  const odd = ["-rf.js", "a b.js", "[id].js", "$HOME.js", "x*.js", "@list.js"];
  const names = ["t/a.js", "web/src/b.js", ...odd];
  const commit = candidate(Object.fromEntries(names.map((name) => [name, "text"])));
  const { runner, request, run } = await openRunner(machine);
  const wanted = await request(base, [commit], 'echo "<$AGENTQ_FAILED>"');
  const probe = async (tests) =>
    (await run({ ...wanted, subject: { ...wanted.subject, tests } })).outcome;

  const { report } = await probe([
    "t/a.js",
    "src/b.js",
    "gone.js",
    "../t/a.js",
    "/etc/passwd.txt",
    ...odd,
  ]);
  assert.equal(report, "<t/a.js src/b.js>");
  // With an empty list the check would run every test.
  assert.deepEqual(await probe(["gone.js"]).then(({ report, failed }) => [report, failed]), [
    "",
    null,
  ]);
  assert.ok(!runner.hasPassed(wanted.checks[0].id));
});

test("a run's checks share its limit, and the next run keeps the caches", async () => {
  const { machine, base, candidate } = project();
  const commit = candidate({ "a.js": "text", ".gitignore": "deps\n" });
  const { request, run } = await openRunner(machine);
  const wanted = await request(base, [commit], "true");
  const checksOf = (...commands) =>
    commands.map((command) => ({ ...wanted.checks[0], command, cache: ["deps"] }));
  const subject = { ...wanted.subject, key: "probe", tests: ["a.js"] };
  const checks = checksOf("echo probed >> deps; sleep 0.1", "sleep 600");
  for (const key of ["first", "second"]) {
    const { outcome } = await run({
      ...wanted,
      subject: { ...subject, key },
      checks,
      limitMs: 1000,
    });
    assert.match(outcome.report, /timed out after 0\.\d+ s: sleep 600/);
  }
  // The second probe was not repeated without the caches that the first had left in doubt.
  const { outcome } = await run({ ...wanted, checks: checksOf("cat deps") });
  assert.equal(outcome.report, "probed\nprobed");
});
