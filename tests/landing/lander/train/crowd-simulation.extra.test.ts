/** The random schedules of simulation.ts, with enough tickets and waiters for screening. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { size } from "../../../helpers/size.ts";
import { simulate } from "./simulation.ts";

test("the invariants hold in random schedules of a crowd", async () => {
  let screened = 0;
  for (let seed = 1; seed <= size(3, 300); seed++) {
    const { started } = await simulate(seed, { isCrowded: true });
    screened += started.filter(({ subject }) => subject.alone).length;
  }
  assert.ok(screened > 0);
});
