/** A `submit -m` that makes a commit repeats no earlier submit. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withWorld } from "./world.ts";

test("a commit that undoes all new work does not get the last task's landing", () =>
  withWorld(async ({ ada, titles }) => {
    await ada("echo One > one; agentq submit -m One");
    const text = await ada("save Draft draft; rm draft; agentq submit -m Two", 1);
    assert.match(text, /no change to submit/);
    assert.deepEqual(titles(), ["One"]);
  }));
