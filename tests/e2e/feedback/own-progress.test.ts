/** The whole output of a `wait`, stdout and stderr together, as an agent reads it from a pipe. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { tempDir, write } from "../../helpers/git.ts";
import { until } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";

test("a wait behind a colleague's failure speaks only of the caller's tasks", () =>
  withWorld(async ({ ada, ben, titles }) => {
    const marks = tempDir();
    const onLaptop = `export AGENTQ_STATE=${tempDir()} AGENTQ_LEASE_TTL=60`;
    // Every run after the first failure stands still until the test has read what the wait says.
    await ben(`mkdir t; echo 'test ! -e bad' > t/a.sh
      echo 'while test -e ${marks}/failed -a ! -e ${marks}/go; do touch ${marks}/held; sleep 0.1; done
        sh t/a.sh || { touch ${marks}/failed; echo "FAIL t/a.sh"; exit 1; }' > run.sh
      sed -i 's/"make test"/"sh run.sh $AGENTQ_FAILED"/' agentq.json
      save Tests; git push -q; ${onLaptop}; save Bad bad; agentq submit --no-wait`);
    for (const file of ["one", "two"]) {
      await ada(`${onLaptop}; agentq start; save ${file} ${file}; agentq submit --no-wait`);
    }
    const calls = [ben.start(`${onLaptop}; agentq land`)];
    let output = "";
    try {
      await until("the search for the cause", () => existsSync(join(marks, "held")));
      calls.push(ada.start(`${onLaptop}; agentq wait 2>&1`));
      calls[1].child.stdout.on("data", (chunk) => output += chunk);
      await until("the first line", () => output !== "");
      assert.match(
        await ada(`${onLaptop}; agentq status`),
        /^ {2}2 .*was in a failed run, and waits while agentq finds which change broke it$/m,
      );
    } finally {
      write(marks, "go", "");
      await Promise.all(calls.map(({ done }) => done));
    }
    assert.equal(
      output.replace(/\b[0-9a-f]{12}\b/g, "ID"),
      `tasks 1 and 2 were in a failed run, and wait while agentq finds which change broke it
Updated your files from main: one
ticket 1: landed ID as ID on ID
  "one" changed one
ticket 2: landed ID as ID on ID
  "two" changed two
no task of this worktree is left to land
`,
    );
    assert.deepEqual([(await calls[1].done).status, titles()], [0, ["Tests", "one", "two"]]);
  }));
