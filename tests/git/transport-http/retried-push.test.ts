/** Which rejected pushes are sent again. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { retryingOrigin } from "../../../src/git/transport/protocol/retrying-origin.ts";
import { hiddenFromReaders, notKept } from "../../../src/git/transport/protocol/shown.ts";
import type { PushOptions, PushOutcome } from "../../../src/git/types.ts";
import { systemClock } from "../../../src/platform/clock.ts";

const refusal = (...reasons: string[]): PushOutcome => ({
  status: "refused",
  message: reasons[0],
  remoteOutput: "",
  refs: reasons.map((reason, index) => ({ ref: `refs/heads/${index}`, reason })),
});

async function countPushes(outcome: PushOutcome, options?: PushOptions): Promise<number> {
  let count = 0;
  const push = () => {
    count++;
    return Promise.resolve(outcome);
  };
  const origin = retryingOrigin({ push }, { ...systemClock, sleep: () => Promise.resolve() });
  assert.equal(await origin.push([], null, options), outcome);
  return count;
}

test("a rejection that names no rule is repeated three times, except in a dry run", async () => {
  for (const reason of ["failed", "failure", "missing necessary objects", "something new"]) {
    assert.equal(await countPushes(refusal(reason)), 4, reason);
  }
  assert.equal(await countPushes(refusal("failed"), { dryRun: true }), 1);
});

test("a push that is declined, or whose fault is known, is sent once", async () => {
  const declined = [
    "pre-receive hook declined",
    "push declined due to repository rule violations",
    "refusing to allow a GitHub App to create or update workflow",
    "permission denied",
    "deny updating a hidden ref",
    "prohibited by Gerrit: not permitted: create",
    "non-fast-forward",
    "shallow update not allowed",
    "branch is currently checked out",
  ].map((reason) => refusal("atomic push failure", reason));
  const known = [
    { ...refusal("HTTP 403"), httpStatus: 403 },
    { ...refusal("unpacker error"), unpackFailed: true, remoteOutput: "fsck error" },
    hiddenFromReaders(["refs/a"]),
    notKept(["refs/a"]),
  ];
  for (const outcome of [...declined, ...known]) {
    assert.equal(await countPushes(outcome), 1, JSON.stringify(outcome));
  }
});
