/** Each row of the table of next steps, under its name. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { REASONS } from "../../../../src/landing/queue/chain/reasons.ts";
import { commandOf, stepAfterRefusal } from "../../../../src/landing/clone/tasks/refusal/table.ts";

const commit = (number) => String(number).repeat(40);
const attempt = (ticket, reason) => ({ ticket, reason, candidate: commit(ticket) });
const taskOf = (number, reason, more = {}) => ({
  ...{ name: `t${number}`, title: "Title", flags: {} },
  ...{ branch: "main", isDefault: true, worktree: null, parent: null },
  ...{ base: commit(0), head: commit(number), tickets: [attempt(number, reason)] },
  ...more,
});

/** What the clone of task 5 knows. */
const own = (reason, more = {}) => ({
  reason,
  own: {
    ...{ task: taskOf(5, reason), below: [], prefersReopen: true },
    ...{ isCheckedOut: true, holdsCandidate: true, holdsTask: true },
    ...more,
  },
});
const above = (reason, more) => own(REASONS.blocked, { below: [taskOf(4, reason, more)] });
const shared = (needs, more = {}) => ({ shared: { number: 5, flags: {}, needs, ...more } });
const CLAIMED = shared("repair", { isClaimed: true });
const onColleague = (isAboveWithdrawn) =>
  shared("parent", { parent: { number: 4, isClosed: false }, isAboveWithdrawn });
const REPAIRED = taskOf(5, null, { tickets: [attempt(5, REASONS.verify), attempt(6, null)] });

const install = (isProgramMissing) =>
  own(REASONS.verify, { install: { command: "agentq submit", isProgramMissing } });

const ROWS = [
  ["overOrClaimed: it has gone on", { ...own(REASONS.verify), ...shared(null) }, null],
  ["overOrClaimed: a claim, in any clone", CLAIMED, null],
  ["overOrClaimed: a claim, in the task's clone", { ...own(REASONS.verify), ...CLAIMED }, null],
  ["needsApproval: by its need", shared("approval"), "approve 5"],
  ["needsApproval: by its reason", own(REASONS.approval), "approve 5"],
  ["overOrClaimed: a claim, beside a missing install", { ...install(true), ...CLAIMED }, null],
  [
    "redone: the repair stays the step",
    own(REASONS.verify, { namesake: taskOf(6, REASONS.landed) }),
    "reopen 5",
  ],
  ["missingInstall: a program is missing", install(true), "submit"],
  ["missingInstall: the change may be at fault", install(false), "reopen 5"],
  ["missingInstall: no other row has a command", { ...install(false), hasCommand: true }, "submit"],
  [
    "failedRevert: its own",
    { ...own(REASONS.verify, { isFailedRevert: true }), hasCommand: true },
    "abandon 5 --keep-above",
  ],
  ["failedRevert: anybody's", shared("person", { isFailedRevert: true }), "cancel 5"],
  ["hasOwnCommand", { ...own(REASONS.verify), hasCommand: true }, "show 5"],
  ["queuedAgain", own(REASONS.verify, { task: REPAIRED }), "wait 5"],
  [
    "ontoRepair",
    own(REASONS.repeated, { below: [taskOf(4, REASONS.landed, { isOvertaken: true })] }),
    "reopen 5",
  ],
  ["blockedInStack: above a failure", above(REASONS.verify), "reopen 4"],
  ["blockedInStack: above an approval", above(REASONS.approval), "start"],
  ["blockedInStack: above a cancel", above(REASONS.cancelled), "abandon 4 --keep-above"],
  ["blockedInStack: above a waiting task", above(null), "wait"],
  ["aboveWithdrawn", { ...own(REASONS.holdsCancelled), ...onColleague(true) }, "status 4"],
  ["aboveWithdrawn: a veto", { ...own(REASONS.holdsCancelled), ...onColleague(false) }, "show 5"],
  ["staleAndLeft", own(REASONS.removed, { holdsTask: false }), "reopen 5"],
  ["decidedByReason: removed commits", own(REASONS.removed), "sync"],
  ["decidedByReason: a waiting ticket", own(REASONS.waiting), "submit --urgent"],
  ["unmergeable: its own", { ...own(REASONS.merge), isUnmergeable: true }, "show 5", "abandon 5"],
  ["forbiddenCheck", own(REASONS.command), "submit --candidate 555555555555 --verify-cmd ''"],
  ["needsEdit", own(REASONS.verify, { prefersReopen: false }), "reopen 5"],
  ["otherRefusal: with reopen", own(REASONS.merge), "reopen 5"],
  ["otherRefusal: with the report", own(REASONS.merge, { prefersReopen: false }), "show 5"],
  ["parentClosed", shared("person", { parent: { number: 4, isClosed: true } }), "reopen 5"],
  ["unmergeable: anybody's", { ...shared("person"), isUnmergeable: true }, "show 5", "cancel 5"],
  ["waitsForParent", shared("parent", { parent: { number: 4, isClosed: false } }), "status 4"],
  ["freeToRepair: with an edit", shared("repair"), "reopen 5"],
  ["freeToRepair: without one", { ...shared("requeue"), hasCommand: true }, "reopen 5"],
  ["no row", shared("person"), "show 5"],
];

for (const [name, facts, command, last] of ROWS) {
  test(name, () => {
    const step = stepAfterRefusal({ ticket: 5, reason: REASONS.verify, ...facts });
    assert.equal(commandOf(step, 5, {}), command && `agentq ${command}`);
    assert.equal(step.then?.split(": agentq ")[1], last);
  });
}
