/** The next step of `wait`, for each situation. Stories in tests/e2e/ perform each kind of step. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { isFailureDue } from "../../../src/landing/client/commands/tasks/wait/repair-offer.ts";
import { REASONS } from "../../../src/landing/queue/chain/reasons.ts";
import { stepIn } from "./wait-situations.ts";

const task = (ticket = {}, fields = {}) => ({ ticket, ...fields });
const WAITING = task();
const LANDED = task({ reason: REASONS.landed });
const FAILED = task({ reason: REASONS.verify });
const SEEN_FAILURE = task({ reason: REASONS.verify, seen: true });
const CANCELLED = task({ reason: REASONS.cancelled });
const SEEN_CANCEL = task({ reason: REASONS.cancelled, seen: true });
const REOPENED = task({ reason: REASONS.verify }, { mark: "reopened" });
const BLOCKED = task({ reason: REASONS.blocked }, { parent: "t1" });

const FAILING = { isFailing: true, unconfirmedFailure: {} };
const narrowed = (...changedMeanwhile) => ({
  isFailing: true,
  unconfirmedFailure: { isNarrowed: true },
  changedMeanwhile,
});
const change = (ticket, fields = {}) => ({ ticket, task: ticket, how: "removed", ...fields });
/** Task 2 has just been found to fail, in a call with a timeout. */
const afterFailure = (result) => ({
  tasks: [task({ reason: REASONS.landed, seen: true }), WAITING],
  timeout: 100,
  conflict: null,
  watched: { t2: result },
});
const FOREWARNING = "report-waiting results=2 failing=t2 early";

/** Each row has a situation and its step. */
const TABLE = {
  // Delivering and surveying.
  "a round begins": [{ tasks: [FAILED], throttled: undefined }, "deliver"],
  "the origin throttles until the deadline": [{ throttled: { name: "t1" } }, "report-throttled t1"],
  "another queue is unread": [{ tasks: [FAILED], hasUnreadQueue: true }, "survey"],
  "one machine has blamed the branch": [{ isStranded: true, hasUnreadQueue: true }, "recheck"],
  "one machine has blamed the branch, and this call runs no checks": [
    { tasks: [FAILED], queue: { broken: { t1: 0 } }, isStranded: true, runsChecks: false },
    "watch",
  ],
  "a survey has failed to send a task": [
    { tasks: [FAILED], afterSurvey: { isDeliveryDue: true } },
    "restart",
  ],
  "a watch has lost a branch that was renamed": [
    { tasks: [WAITING], lost: ["t1"], hasLostBranch: true },
    "restart",
  ],
  "a watch has lost a branch for another reason": [
    { tasks: [FAILED], hasLostBranch: true },
    "fail",
  ],

  // Stacks.
  "the task below has landed": [{ tasks: [LANDED, BLOCKED], hasUnreadQueue: true }, "requeue t2"],
  "the task below has a new ticket": [{ tasks: [task({ ticket: 9 }), BLOCKED] }, "requeue t2"],
  "the task below still waits with its old ticket": [{ tasks: [WAITING, BLOCKED] }, "watch"],
  "a task could not be queued again": [
    { tasks: [LANDED, BLOCKED], requeued: ["t2:2"], collected: ["t1"] },
    "report-need t2 outdated",
  ],
  "the task below has failed": [{ tasks: [FAILED, BLOCKED] }, "collect t1"],
  "the task below is reopened": [{ tasks: [REOPENED, BLOCKED] }, "report-need t1 left-repair"],
  "the task below was given up": [
    { tasks: [{ ...SEEN_FAILURE, mark: "given-up" }, BLOCKED] },
    "collect t2",
  ],
  "a colleague's ticket blocks a task": [{ tasks: [{ ...BLOCKED, parent: null }] }, "collect t1"],

  // A broken branch.
  "this agent is asked for the repair": [
    { tasks: [FAILED], queue: { broken: { t1: 1 } } },
    "collect t1",
  ],
  "another agent is asked for the repair": [
    { tasks: [FAILED], queue: { broken: { t1: 0 } }, hasTime: false, isFirstRound: false },
    "report-waiting parked=t1",
  ],
  "the other agent's repair has not come": [
    { tasks: [FAILED], queue: { broken: { t1: 0 }, now: 100 } },
    "collect t1 in-turn",
  ],
  "an urgent ticket may be the repair": [
    { tasks: [FAILED], queue: { broken: { t1: 1 }, now: 100, urgent: 7 } },
    "watch",
  ],
  "the broken branch has moved, under two tasks": [
    { tasks: [FAILED, FAILED], queue: { broken: { t1: 1, t2: 1 }, tip: "new" } },
    "requeue t1",
  ],
  "the agent that was asked comes back without a repair": [
    { tasks: [SEEN_FAILURE], queue: { broken: { t1: 1 } } },
    "requeue t1",
  ],
  "a revert has not repaired the branch": [
    { tasks: [FAILED], queue: { broken: { t1: 1 }, tip: "new", failedReverts: ["t1"] } },
    "collect t1",
  ],

  // The order of the news.
  "a landing comes before a refusal": [{ tasks: [FAILED, LANDED] }, "collect t2"],
  "the refusal follows": [{ tasks: [FAILED, LANDED], collected: ["t2"] }, "collect t1"],
  "the older of two refusals comes first": [
    { tasks: [task({ reason: REASONS.verify, ticket: 9 }), FAILED] },
    "collect t1",
  ],
  "a repair under way comes before an older refusal": [
    { tasks: [FAILED, REOPENED], underRepair: ["t2"] },
    "report-need t2 under-repair",
  ],
  "a new refusal does not wait for other tasks": [{ tasks: [FAILED, WAITING] }, "collect t1"],
  "a known refusal lets the other tasks land": [
    { tasks: [SEEN_FAILURE, WAITING] },
    "watch",
  ],
  "a landing is collected meanwhile": [{ tasks: [SEEN_FAILURE, WAITING, LANDED] }, "collect t3"],
  "a known refusal is reported when no time is left": [
    { tasks: [SEEN_FAILURE, WAITING], hasTime: false },
    "collect t1",
  ],
  "a known refusal comes before a new one": [
    { tasks: [SEEN_FAILURE, FAILED, WAITING] },
    "collect t1",
  ],
  "a known refusal is reported again": [{ tasks: [SEEN_FAILURE] }, "collect t1"],
  "a reopened task does not wait for other tasks": [
    { tasks: [{ ...SEEN_FAILURE, mark: "reopened" }, WAITING] },
    "report-need t1 left-repair",
  ],

  // Cancellations and approvals.
  "somebody has cancelled the task": [{ tasks: [CANCELLED] }, "collect t1 at-once"],
  "a cancellation lets the other tasks land": [
    { tasks: [CANCELLED, WAITING] },
    "watch",
  ],
  "the cancellation has been shown": [
    { tasks: [SEEN_CANCEL], leavesUnsubmitted: true },
    "report-cancelled t1",
  ],
  "a shown cancellation lets the other tasks land": [{ tasks: [SEEN_CANCEL, WAITING] }, "watch"],
  "the agent has given the cancelled task up": [
    { tasks: [{ ...SEEN_CANCEL, mark: "given-up" }] },
    "inspect-worktree",
  ],
  "a task is cancelled during its repair": [
    { tasks: [{ ...CANCELLED, mark: "reopened" }], underRepair: ["t1"] },
    "report-need t1 vetoed",
  ],
  "a task needs an approval": [{ tasks: [task({ reason: REASONS.approval })] }, "collect t1"],
  "the agent knows that it needs an approval": [
    { tasks: [task({ reason: REASONS.approval, seen: true })] },
    "watch",
  ],
  "the approval is declined": [
    { tasks: [task({ reason: REASONS.approval, closed: "ben declined it" })] },
    "collect t1",
  ],

  // Other needs.
  "the branch was renamed": [{ tasks: [REOPENED], lost: ["t1"] }, "report-need t1 lost-branch"],
  "another clone is repairing the task": [{ tasks: [FAILED], queue: { taken: ["t1"] } }, "watch"],
  "another clone's repair has overtaken this one": [
    { tasks: [{ ...REOPENED, isOvertaken: true }], underRepair: ["t1"] },
    "report-need t1 overtaken",
  ],
  "another clone's repair has left nothing": [
    { tasks: [task({ reason: REASONS.nothing, by: "ben" })] },
    "report-need t1 emptied",
  ],
  "the agent's own task has left nothing": [
    { tasks: [task({ reason: REASONS.nothing })] },
    "collect t1",
  ],
  "a task was never queued": [{ tasks: [task({ ticket: null })] }, "report-need t1 unsent"],
  "a task was withdrawn for a repair": [
    { tasks: [task({ reason: REASONS.cancelled, withdrawn: true })] },
    "report-need t1 withdrawn",
  ],
  "a submission without a task has no ticket": [
    { loose: [{ ticket: null, step: { do: "tell" } }] },
    "report-need flush",
  ],
  "a submission without a task has a result": [
    { tasks: [FAILED], loose: [{ ticket: 5, step: { do: "tell" } }] },
    "collect",
  ],
  "a submission without a task waits": [
    { loose: [{ ticket: 5, step: { do: "follow" } }] },
    "watch",
  ],

  // The end.
  "a landing may have been reverted": [
    { tasks: [LANDED], collected: ["t1"], hasUnreadReverts: true },
    "find-reverts",
  ],
  "all tasks have landed": [{ tasks: [LANDED], collected: ["t1"] }, "inspect-worktree"],
  "another process has just added a task": [{ hasOpenTask: true }, "watch"],
  "the worktree is clean": [{ verdict: { outcome: "done" } }, "report-done"],
  "the worktree has unsubmitted work": [{ verdict: { outcome: "refused" } }, "report-unsubmitted"],
  "unsubmitted work is to stay": [{ leavesUnsubmitted: true }, "report-done"],

  // Waiting, and ending early.
  "a task waits, and no timeout is set": [{ tasks: [WAITING] }, "watch"],
  "a task waits, with a timeout": [
    { tasks: [WAITING], timeout: 100 },
    "predict-conflict of=t1",
  ],
  "the timeout equals the default": [
    { tasks: [WAITING], timeout: 3600, conflict: null },
    "watch forewarning",
  ],
  "a conflict with a ticket ahead is found": [
    { tasks: [WAITING], timeout: 100, conflict: "t1" },
    "report-waiting conflict=t1 early",
  ],
  "a conflict has been shown, or is another clone's": [
    { tasks: [task({ conflictShown: true }), task({ isForeign: true })], timeout: 100 },
    "watch forewarning",
  ],
  "a call without time watches once": [
    { tasks: [WAITING], timeout: 0, hasTime: false },
    "watch forewarning",
  ],
  "the time is up": [
    { tasks: [WAITING], hasTime: false, watched: { t1: {} } },
    "report-waiting results=1",
  ],
  "a check has failed once": [afterFailure(FAILING), FOREWARNING],
  "a failure is out of date, because the task has a new ticket": [
    { ...afterFailure(narrowed()), tasks: [WAITING, task({ ticket: 9 })] },
    "watch forewarning",
  ],
  "a failure is narrowed to the task": [
    afterFailure(narrowed()),
    "offer-repair t2",
  ],
  "it collides with a waiting task ahead": [
    afterFailure(narrowed(change(0))),
    "offer-repair t2",
  ],
  "it collides with a waiting task behind": [
    afterFailure(narrowed(change(3))),
    "offer-repair t2",
  ],
  "it collides with a landed task, and a waiting one has only edited the file": [
    afterFailure(narrowed(change(0, { hasLanded: true }), change(1, { how: "changed" }))),
    "offer-repair t2",
  ],
};

for (const [name, [situation, step]] of Object.entries(TABLE)) {
  test(name, () => assert.equal(stepIn(situation), step));
}

/** Whether an unconfirmed failure ends the watch of an agent that has the tickets 1 and 2. */
const DOUBTS = {
  "it is new": [{}, false],
  "its run began half a minute ago": [{ ageMs: 30_000 }, true],
  "it has failed alone on the tip": [{ isOnTip: true }, true],
  "it is narrowed": [{ isNarrowed: true }, true],
  "the run has only this agent's tickets": [{ first: 1, ageMs: 30_000 }, true],
  "the run has a colleague's ticket too": [{ first: 0, ageMs: 30_000 }, false],
  "a task ahead has to land first": [{ isNarrowed: true, involved: { awaitsOther: true } }, false],
  "a repair needs a task ahead": [
    { isNarrowed: true, involved: { awaitsOther: false } },
    true,
  ],
};

for (const [name, [fields, isDue]] of Object.entries(DOUBTS)) {
  test(`an unconfirmed failure: ${name}`, () => {
    const doubt = { first: 2, last: 2, ageMs: 0, ...fields };
    assert.equal(isFailureDue(doubt, [1, 2]), isDue);
  });
}
