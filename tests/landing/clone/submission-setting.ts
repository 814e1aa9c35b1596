/** Shared fixture: one commit to submit, an in-memory origin and a state directory. */
import assert from "node:assert/strict";
import { openQueue, readSnapshot } from "../../../src/landing/queue/chain/snapshot.ts";
import type { SubmitPlace } from "../../../src/landing/clone/outbox/matching.ts";
import { createOutbox } from "../../../src/landing/clone/outbox/submissions.ts";
import { submit } from "../../../src/landing/clone/enqueue/submit.ts";
import { systemClock } from "../../../src/platform/clock.ts";
import { tempDir } from "../../helpers/git.ts";
import { createFakeOrigin, fakeCommit } from "../fake-origin.ts";

export const place: SubmitPlace = {
  repository: tempDir(),
  remote: "origin",
  url: "fake://origin",
  namespace: "refs/weave",
  branch: "main",
};

export async function setting() {
  const state = tempDir();
  const fake = createFakeOrigin();
  const base = fakeCommit(fake, [], "base");
  fake.refs.set("refs/heads/main", base);
  const candidate = fakeCommit(fake, [base], "work");
  const submissions = await createOutbox(state);
  const { queue } = await openQueue(fake.as("me"), { namespace: "refs/weave", branch: "main" });
  const request = { candidate, verifyCmd: null, verifyTimeout: 1.5, title: null, drops: [] };
  const options = {
    clock: systemClock,
    me: "me",
    objects: fake.reader(),
    submissions,
    again: false,
  };
  const tickets = async () => (await readSnapshot(queue)).queue?.message.ticket ?? -1;
  return { state, fake, candidate, submissions, queue, request, options, tickets };
}

/** Submits, and dies after the push is applied but before its outcome is known. */
export async function killedAfterPush(
  { fake, queue, request, options }: Awaited<ReturnType<typeof setting>>,
  to = place,
): Promise<void> {
  const before = await readSnapshot(queue);
  fake.interference = {
    push: () => "lost-answer",
    step: (operation) => {
      if (operation === "refs") throw new Error("killed");
      return Promise.resolve();
    },
  };
  await assert.rejects(submit(queue, before, request, to, options), /killed/);
  fake.interference = {};
}
