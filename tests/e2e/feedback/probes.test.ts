/** Probes find a failing test's culprit, and decide nothing. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { tempDir } from "../../helpers/git.ts";
import { withWorld } from "../submit/world.ts";

/** The test t/a.sh fails if bad-a exists. The runner stops at the first failure, and notes what it was asked for. */
async function setUp(ada) {
  const log = join(tempDir(), "runs");
  await ada(`mkdir t; for name in a b c; do echo "test -x app -a ! -e bad-$name" > t/$name.sh; done
    echo 'echo "[$*]" $(ls bad-* 2>/dev/null) >> ${log}
      for file in \${*:-t/*.sh}; do sh $file || { echo "FAIL $file"; exit 1; }; done' > run.sh
    sed -i 's/"make test"/{"run": "make test \\&\\& sh run.sh # all", "rerun": "make test \\&\\& sh run.sh $AGENTQ_FAILED # some"}/' agentq.json
    save Tests; git push -q`);
  return () => readFileSync(log, "utf8").trim().split("\n");
}

test("tickets that fail different tests are each probed and refused", () =>
  withWorld(async ({ ada, titles }) => {
    const runs = await setUp(ada);
    for (const file of ["one", "bad-a", "two", "bad-b", "three"]) {
      await ada(`agentq start; save ${file} ${file}; agentq submit --no-wait`);
    }
    assert.match(await ada("agentq land --progress || true"), /probing the failed tests/);
    assert.deepEqual(titles().slice(1), ["one", "two", "three"]);
    assert.deepEqual(runs().slice(0, 2), ["[] bad-a bad-b", "[t/a.sh] bad-a bad-b"]);
    assert.ok(runs().includes("[t/b.sh] bad-b"), runs().join("\n"));
    // Each refusal rests on a whole run of that ticket, and on a second one that held it.
    const whole = runs().filter((run) => run.startsWith("[]"));
    for (const file of ["bad-a", "bad-b"]) {
      assert.ok(whole.includes(`[] ${file}`), whole.join("\n"));
      assert.ok(whole.filter((run) => run.includes(file)).length >= 2, whole.join("\n"));
    }
    assert.match(await ada("agentq report --out ~/report.html; cat ~/report.html"), /probe failed/);
  }));

test("an inherited AGENTQ_FAILED narrows nothing", () =>
  withWorld(async ({ ada, titles }) => {
    const runs = await setUp(ada);
    await ada("save Bad bad-b; export AGENTQ_FAILED=t/a.sh; agentq try", 1);
    const refusal = await ada("export AGENTQ_FAILED=t/a.sh; agentq submit", 1);
    assert.match(refusal, /exited 1: make test && sh run.sh # all$/m);
    assert.deepEqual(titles(), ["Tests"]);
    assert.deepEqual(runs().filter((run) => run.includes("t/a.sh")), []);
  }));
