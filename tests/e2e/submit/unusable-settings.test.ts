/** Settings that are too new, invalid or not at hand do not count as the oldest ones. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { parseRequirement } from "../../../src/landing/settings/read-requirement.ts";
import { NEWEST } from "../../../src/landing/settings/requires.ts";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "./world.ts";

test("requires is read from a file that is otherwise unusable", () => {
  const rows = [
    ['{"requires": "99.1", "verify": 1}', "99.1"],
    ['{"verfy": [], "requires": "0.6"}', "0.6"],
    ['{"batch": 1 "requires": "0.7"', "0.7"],
    ['\ufeff{"requires": "0.5", /* why */}', "0.5"],
    ['{"verify": 1}', null],
    ['{"requires": ["node"]}', null],
    ['{"requi', NEWEST],
    ["[".repeat(200_000), NEWEST],
  ];
  for (const [text, requires] of rows) {
    assert.deepEqual(parseRequirement(Buffer.from(text)), { requires }, text.slice(0, 50));
  }
});

scenario(
  "under newer settings, a job is queued and today's stops hold",
  () =>
    withWorld(async ({ ada }) => {
      await ada(`echo '{"requires": "99.1"}' > agentq.json; save Upgrade; git push -q`);
      assert.match(await ada("echo a > a; agentq wait", 1), /agentq submit/);
      await ada("agentq submit -m Job --key job-1 --no-wait");
      assert.equal((await ada.json("status --key job-1")).state, "queued");
      assert.match(await ada("agentq land", 2), /requires agentq 99\.1/);
      assert.match(
        await ada("mkdir __pycache__; save Stray __pycache__/a.pyc; agentq submit --no-wait", 1),
        /__pycache__/,
      );
    }),
);

scenario("log prints the same lines without a clone", () =>
  withWorld(async ({ ada, server }) => {
    await ada("save Search a; agentq submit");
    const lines = await ada(`cd; agentq log --remote ${server.url}/origin.git`);
    assert.match(lines, /task 0\s+Search\n$/);
    assert.equal(lines, await ada("agentq log"));
  }));
