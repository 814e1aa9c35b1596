/** The origin records why `run` has cancelled a task, whatever the words of the reason. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { readDecisions } from "../../src/landing/queue/chain/decision-log.ts";
import { closeTicket } from "../../src/landing/queue/chain/decisions.ts";
import { openQueue, readSnapshot } from "../../src/landing/queue/chain/snapshot.ts";
import { createFakeOrigin } from "../landing/fake-origin.ts";

/** The reason, the cause that is stored, and the one that is read. */
const ROWS = [
  ["in other words", "pruned", "pruned"],
  ["its job was cancelled", "of a later release", "of a later release"],
  ["Changes requested: its job has failed, so check that it is complete", undefined, "dead"],
  ["its job was cancelled", undefined, "cancelled"],
  ["its job was pruned", undefined, "pruned"],
  ["its job's text has changed", undefined, "reworded"],
  ["its job is ticked, or has left its list", undefined, "setAside"],
  ["its job is ticked, or has left its list, before it could land", undefined, "unqueued"],
  ["its job was cancelled by me", undefined, undefined],
  [null, undefined, undefined],
];

test("a decision keeps its cause, and one of 0.20 gets it from its reason", async () => {
  const name = { namespace: "refs/weave", branch: "main" };
  const { queue } = await openQueue(createFakeOrigin().as("writer"), name);
  for (const [ticket, [reason, cause]] of ROWS.entries()) {
    const closing = {
      ticket,
      candidate: "a".repeat(40),
      kind: "given up",
      by: "Bo",
      reason,
      cause,
    };
    await closeTicket(queue, await readSnapshot(queue), closing);
  }
  const { decisions } = await readDecisions(queue, await readSnapshot(queue));
  assert.deepEqual(decisions.map(({ cause }) => cause), ROWS.map(([, , cause]) => cause));
});
