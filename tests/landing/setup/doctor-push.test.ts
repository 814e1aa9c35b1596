/** Doctor's push check when the response is lost or another push wins the race. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { AgentqError } from "../../../src/errors.ts";
import type { Origin, PushOutcome } from "../../../src/git/types.ts";
import { lockCommit, NO_CONTROL } from "../../../src/landing/queue/lease/control.ts";
import { examineOrigin } from "../../../src/landing/setup/doctor/doctor.ts";
import { createFakeOrigin, fakeCommit, type FakeOrigin } from "../fake-origin.ts";

type Push = Origin["push"];
type Step = (push: Push, fake: FakeOrigin) => Push;

const LOCK = "refs/weave/main/lock";

/** Runs the push check. Each push goes through the next of `steps`, and the last step repeats. */
async function pushCheck(kind: Origin["kind"], ...steps: Step[]) {
  const fake = createFakeOrigin();
  fake.refs.set("refs/heads/main", fakeCommit(fake, [], "base"));
  const origin = fake.as("me");
  const real = origin.push.bind(origin);
  let pushes = 0;
  const push: Push = (...args) =>
    args[2]?.dryRun
      ? real(...args)
      : steps[Math.min(pushes++, steps.length - 1)]!(real, fake)(...args);
  const checks = await examineOrigin(() => Promise.resolve({ ...origin, kind, push }), {
    namespace: "refs/weave",
    branch: "main",
    by: "doctor",
    push: true,
    clone: null,
    contains: () => Promise.reject(new Error("nothing was landed")),
  });
  return { push: checks.find(({ name }) => name === "push")!, pushes, refs: fake.refs };
}

const unknown: PushOutcome = { status: "unknown", message: "the answer was lost" };
const lost: PushOutcome = { status: "lost", message: "moved", refs: [LOCK] };
const through: Step = (push) => push;
const swallowed: Step = () => () => Promise.resolve(unknown);
const blocked: Step = () => () => Promise.resolve(lost);
/** Somebody else moves the lock first. */
const beaten: Step = (_push, fake) => async () => {
  const head = fake.refs.get(LOCK) ?? null;
  const entry = await lockCommit(head, {
    holder: null,
    by: "other",
    at: 1000,
    control: NO_CONTROL,
  });
  fake.refs.set(LOCK, fake.write("commit", entry.content));
  return lost;
};
const unanswered: Step = (push) => async (...args) => {
  await push(...args);
  return unknown;
};
const locked: Step = () => () =>
  Promise.reject(new AgentqError("ref-locked", `${LOCK} is locked`, { hint: "Remove it." }));

test("a push with an unknown outcome and no effect is retried", async () => {
  const { push, pushes } = await pushCheck("http", swallowed, through);
  assert.deepEqual([push.status, pushes], ["ok", 2]);
});

test("two pushes with no response and no effect fail the check", async () => {
  const { push, pushes, refs } = await pushCheck("http", swallowed);
  assert.deepEqual([push.status, pushes], ["fail", 2]);
  assert.match(push.message, /have no effect/);
  assert.match(push.hint!, /connection/);
  assert.equal(refs.has(LOCK), false);
});

test("a push that took effect without a response is a warning and is not retried", async () => {
  const { push, pushes } = await pushCheck("http", unanswered);
  assert.deepEqual([push.status, pushes], ["warn", 1]);
  assert.match(push.message, /took effect/);
});

test("for a local origin, the hint mentions the disk and not the connection", async () => {
  for (const step of [swallowed, unanswered]) {
    const { push } = await pushCheck("file", step);
    assert.match(push.message, /have no effect|took effect/);
    assert.match(push.hint!, /disk/);
    assert.doesNotMatch(`${push.message} ${push.hint}`, /connection|answer/);
  }
});

test("a lost race is retried, and the check is skipped if every race is lost", async () => {
  assert.equal((await pushCheck("http", beaten, through)).push.status, "ok");
  assert.equal((await pushCheck("http", beaten)).push.status, "skip");
});

test("pushes that are rejected although the ref has not moved fail the check", async () => {
  const { push } = await pushCheck("http", blocked);
  assert.equal(push.status, "fail");
  assert.match(push.hint!, /\*\.lock/);
});

test("ref-locked fails the check with its own message and hint, without a retry", async () => {
  const { push, pushes } = await pushCheck("file", locked);
  assert.deepEqual(push, {
    name: "push",
    status: "fail",
    message: `${LOCK} is locked`,
    hint: "Remove it.",
  });
  assert.equal(pushes, 1);
});
