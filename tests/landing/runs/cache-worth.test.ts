/** A run is not restarted where losing the caches would cost much. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { isColdRunMuchSlower, noteRunTime } from "../../../src/landing/runs/cache-worth.ts";
import { tempDir } from "../../helpers/git.ts";

test("the caches are valuable while a cold run takes over twice as long as a warm one", () => {
  const dir = tempDir();
  function after(ms, verdict) {
    noteRunTime(dir, { verify: { ms }, failed: null, ...verdict });
    return isColdRunMuchSlower(dir);
  }
  assert.equal(after(100, { usedCache: false }), false);
  assert.equal(after(60, { usedCache: true }), false);
  assert.equal(after(1, { usedCache: true, failed: {} }), false);
  assert.equal(after(0, { usedCache: true, reused: true }), false);
  assert.equal(after(40, { usedCache: true }), true);
  assert.equal(after(1, { usedCache: false, failed: {} }), true);
  assert.equal(after(70, { usedCache: false }), false);
});
