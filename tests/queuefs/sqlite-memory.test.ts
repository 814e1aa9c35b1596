import assert from "node:assert/strict";
import { test } from "node:test";
import { toAgentqError } from "../../src/landing/client/call/context.ts";
import { sqliteFault } from "../../src/queuefs/backends/sqlite/faults.ts";

test("a lack of memory is a refusal, whether SQLite or the runtime reports it", () => {
  const ofSqlite = Object.assign(new Error("out of memory"), {
    code: "ERR_SQLITE_ERROR",
    errcode: 7,
  });
  const ofRuntime = new RangeError("Out of memory");
  for (
    const error of [
      sqliteFault(ofSqlite, "db"),
      sqliteFault(ofRuntime, "db"),
      toAgentqError(ofRuntime),
    ]
  ) {
    assert.equal(error.code, "limit-exceeded");
    assert.match(error.hint, /more memory/);
  }
  assert.equal(toAgentqError(new RangeError("Invalid array length")).code, "internal");
});
