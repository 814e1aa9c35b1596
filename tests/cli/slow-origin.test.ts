/** Progress messages while the origin is slow to respond. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Origin } from "../../src/git/types.ts";
import { reportingWaits } from "../../src/landing/client/call/slow-origin.ts";
import { createFakeOrigin } from "../landing/fake-origin.ts";

const origin = createFakeOrigin().as("me");

test("a slow request is reported periodically until the origin responds", async () => {
  const said: string[] = [];
  const answer = Promise.withResolvers<void>();
  const slow: Origin = {
    ...origin,
    async refs(prefixes) {
      await answer.promise;
      return await origin.refs(prefixes);
    },
  };
  const say = (text: string) => {
    said.push(text);
    if (said.length === 3) answer.resolve();
  };
  const refs = await reportingWaits(slow, say, { first: 10, each: 1000 / 50 }).refs(["refs/"]);
  assert.deepEqual(refs, await origin.refs(["refs/"]));
  assert.deepEqual(said, [
    "waiting for fake://origin: 0.01 s so far",
    "waiting for fake://origin: 0.03 s so far",
    "waiting for fake://origin: 0.05 s so far",
  ]);
});

test("a request that fails at once reports nothing and leaves no timer", async () => {
  const told = reportingWaits(
    { ...origin, readCommits: () => Promise.reject(new Error("no")) },
    () => assert.fail("said"),
    { first: 5, each: 5 },
  );
  await assert.rejects(told.readCommits([]), /no/);
  await new Promise((resolve) => setTimeout(resolve, 20));
});
