/** The reasons that a refused push gives for its refs. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { refusedOrLost } from "../../../src/git/transport/protocol/push-outcome.ts";

async function reasonsFor(...reasons: string[]) {
  const refused = reasons.map((reason, index) => ({ ref: `refs/heads/${index}`, reason }));
  const updates = refused.map(({ ref }) => ({ ref, old: null, new: "a".repeat(40) }));
  const wire = { name: "origin", refs: () => Promise.resolve({ refs: new Map() }) };
  const report = { unpack: "ok", refused, remoteOutput: () => "" };
  const outcome = await refusedOrLost(wire, updates, report, undefined);
  return outcome.refs.map(({ reason }) => reason);
}

test("a hidden ref is suspected only if no ref has a real reason", async () => {
  const vague = "atomic transaction failed";
  const scope = "refusing to allow an OAuth App to create or update workflow " +
    "`.github/workflows/ci.yml` without `workflow` scope";
  const [real, none] = await Promise.all([reasonsFor(vague, scope), reasonsFor(vague, vague)]);
  assert.deepEqual(real, [vague, scope]);
  assert.deepEqual(none.map((reason) => reason.includes("transfer.hideRefs")), [true, true]);
});
