/** Every event of a task, with its state before and after, and the fields that change. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { apply } from "../../../../src/landing/clone/tasks/apply.ts";
import { isVetoed, lastTicket, taskState } from "../../../../src/landing/clone/tasks/task.ts";
import { ELSEWHERE } from "../../../../src/landing/clone/tasks/worktree-id.ts";

const FIRST = { ticket: 4, candidate: "a", reason: null };
const PENDING = { ticket: null, candidate: "b", reason: null, since: 5 };
const [FAILED, CANCELLED] = ["verify command failed", "cancelled"];
const TERMS = { head: "b", commits: ["b"], marks: [], branch: "main" };
const FAULT = { kind: "transient", message: "down" };
const key = { ticket: 4 };

const task = (ticket, fields = {}) => ({
  ...{ name: "t1", branch: "main", isDefault: true, worktree: null, flags: {} },
  ...{ head: "a", commits: ["a"], marks: [], tickets: [{ ...FIRST, ...ticket }], ...fields },
});
const revived = { reason: CANCELLED, seen: true, isRevivable: true, isRevived: true };

/** The records that the rows begin with. "Vetoed" means that only `reopen --revive` brings the task back. */
const BEFORE = {
  "unqueued": task(PENDING),
  "unqueued (and delivered by another process)": task({}, {
    tickets: [{ ...FIRST, ticket: 5, candidate: "b" }, PENDING],
  }),
  "waiting": task({}),
  "waiting (in no worktree)": task({}, { worktree: ELSEWHERE }),
  "waiting (stacked on t0)": task({}, { parent: "t0" }),
  "landed": task({ reason: "landed", landed: "l", seen: true }),
  "refused": task({ reason: FAILED }),
  "refused (changes are requested)": task({
    reason: CANCELLED,
    closed: "fix",
    needsChanges: true,
    seen: true,
  }),
  "refused, vetoed": task({ reason: CANCELLED }),
  "given-up": task({ reason: FAILED }, { mark: "given-up" }),
  "given-up, vetoed": task({ reason: CANCELLED, seen: true }),
  "reopened": task({ reason: FAILED }, { mark: "reopened", reopenedAt: "a" }),
  "reopened (to be revived)": task(revived, { mark: "reopened", reopenedAt: "a" }),
};

const submitted = (supersedes) => ({
  kind: "submitted",
  ticket: PENDING,
  terms: TERMS,
  supersedes,
});
const read = (result) => ({ kind: "result-read", key, result });
const shown = (of, more) => ({ kind: "shown", key, notice: { of, ...more } });
const ended = (ending) => ({ kind: "ended-here", key, ending });
const moved = (to) => ({ kind: "moved", to });
const refreshed = (tickets, more) => ({
  ...{ kind: "refreshed", tickets, ticketAt: () => undefined },
  ...{ refusal: null, version: null, includedTicket: null, ...more },
});

/** What happens, the state before, the event, the state after, and what the task and its last ticket then say. */
// deno-fmt-ignore
const ROWS = [
  ["a submit is repeated with a check", "unqueued", { kind: "terms-changed", to: { flags: { verifyCmd: "x" } } }, "unqueued", { flags: { verifyCmd: "x" } }],
  ["its push begins", "unqueued", { kind: "pushing", candidate: "b", since: 7 }, "unqueued", { since: 7 }],
  ["its push fails", "unqueued", { kind: "undelivered", key: PENDING, cause: FAULT }, "unqueued", { fault: FAULT }],
  ["its submit fails before it is saved", "unqueued", { kind: "undelivered", key: PENDING, cause: "down" }, "unqueued", { failure: "down" }],
  ["a repair's submit is undone", "unqueued", { kind: "rolled-back", to: BEFORE.refused }, "refused", { ticket: 4 }],
  ["it gets a ticket", "unqueued", { kind: "queued", candidate: "b", ticket: 6 }, "waiting", { ticket: 6 }],
  ["its push yields no ticket", "unqueued", { kind: "queued", candidate: "b", ticket: null }, "unqueued", { ticket: null }],
  ["its push was not needed", "unqueued (and delivered by another process)", { kind: "queued", candidate: "b", ticket: null }, "waiting", { ticket: 5 }],
  ["a push that went unnoticed is found", "unqueued", refreshed([{ ...FIRST, ticket: 6, candidate: "b" }]), "waiting", { ticket: 6 }],

  ["it lands", "waiting", read({ is: "landed", commit: "l" }), "landed", { landed: "l" }],
  ["its check fails", "waiting", read({ is: "refused", reason: FAILED, files: ["f"] }), "refused", { files: ["f"], seen: undefined }],
  ["the task below it is refused", "waiting", read({ is: "refused", reason: "blocked by another task" }), "blocked", {}],
  ["another task's ticket lands its commits", "refused", { kind: "included", head: "a" }, "landed", { mark: "included" }],
  ["another task's ticket lands an older version", "refused", { kind: "included", head: "old" }, "refused", {}],
  ["no revert is found", "landed", read({ is: "standing", before: 9 }), "landed", { seen: true, revertWatch: { from: 9 } }],
  ["a revert is found, which is news", "landed", read({ is: "reverted", by: 9 }), "landed", { seen: false, revertWatch: { known: 9 } }],

  ["somebody else cancels it", "waiting", refreshed([{ ...FIRST, reason: CANCELLED }]), "refused, vetoed", { seen: undefined }],
  ["another worktree cancels it", "waiting", ended({ by: "other-worktree", reason: CANCELLED }), "refused, vetoed", { seen: undefined }],
  ["somebody else declines it", "refused", refreshed([{ ...FIRST, reason: FAILED, closed: "no" }]), "refused, vetoed", { seen: false }],
  ["a reviewer requests changes", "waiting", refreshed([{ ...FIRST, reason: CANCELLED, closed: "fix", needsChanges: true }]), "refused", { seen: false }],
  ["somebody else overrules that request", "refused (changes are requested)", refreshed([{ ...FIRST, reason: CANCELLED, closed: "no" }]), "refused, vetoed", { closed: "no", seen: false }],
  ["its agent is told of the cancel", "refused, vetoed", shown("result"), "given-up, vetoed", { mark: undefined }],
  ["its agent accepts the cancel, so that wait passes", "given-up, vetoed", { kind: "given-up" }, "given-up, vetoed", { mark: "given-up" }],
  ["its agent begins to revive it", "refused, vetoed", { kind: "reopening", revives: key }, "refused", { isRevived: true }],
  ["its agent leaves a revival, and the task stays open", "reopened (to be revived)", { kind: "repair-ended" }, "refused", { isRevivable: undefined, withdrawn: true }],

  ["its agent cancels it", "waiting", ended({ by: "own-cancel", reason: CANCELLED }), "given-up", { isRevivable: true }],
  ["its agent drops it unsent", "unqueued", { ...ended({ by: "drop" }), key: PENDING }, "given-up", { reason: CANCELLED }],
  ["its agent abandons it", "refused", { kind: "given-up" }, "given-up", { reason: FAILED }],
  ["its agent closes it for all clones", "refused", ended({ by: "decision", why: "no" }), "given-up", { closed: "no", isRevivable: true }],

  ["its ticket is withdrawn for a repair", "waiting", { kind: "withdrawn", key, for: "later-ticket" }, "waiting", { withdrawn: true }],
  ["its ticket is withdrawn for a new version", "waiting", { kind: "withdrawn", key, for: "replacement" }, "waiting", { replaced: true }],
  ["another worktree reopens it", "refused", { kind: "reopened", at: "a", worktree: "w", by: { isDefault: true } }, "reopened", { worktree: "w", lender: { worktree: null } }],
  ["a submit finds its repair on top of later tasks", "refused", { kind: "reopened", at: "b", worktree: "w", by: "submit" }, "reopened", { reopenedAt: "b", lender: undefined }],
  ["its repair is submitted", "reopened", submitted(false), "unqueued", { name: "t1", head: "b", commits: ["a", "b"], mark: undefined }],
  ["a new version replaces it", "waiting", submitted(true), "unqueued", { tickets: [{ ...FIRST, replaced: true }, { ...PENDING, fault: undefined }] }],
  ["its repair is left unfinished", "reopened", { kind: "repair-ended" }, "refused", { reopenedAt: undefined }],
  ["another clone repairs it", "given-up", refreshed([{ ...FIRST, ticket: 6, candidate: "b" }], { version: TERMS }), "waiting", { head: "b", isForeign: true, isOvertaken: true }],
  ["the edits of an early repair are queued again or saved", "refused", { kind: "settled", key }, "refused", { isSettled: true }],

  ["its refusal is reported", "refused", shown("result"), "refused", { seen: true }],
  ["its refusal is reported while the worktree has edits", "refused", shown("refusal", { hadEdits: true }), "refused", { hadEdits: true }],
  ["its agent is asked to repair the branch", "refused", shown("turn-to-repair"), "refused", { wasAsked: true }],
  ["a conflict is foretold", "waiting", shown("conflict"), "waiting", { conflictShown: true }],
  ["its first run fails", "waiting", { kind: "alerted", key, alert: "failing", output: "no" }, "waiting", { alert: "failing", failedOutput: "no" }],
  ["its retry passes", "waiting", { kind: "recovered", key }, "waiting", { alert: undefined }],
  ["the hook tells of that failure", "waiting", shown("alert", { alert: "failing" }), "waiting", { toldAlert: "failing" }],
  ["an unconfirmed failure is reported", "waiting", shown("failure"), "waiting", { forewarned: true }],
  ["an early repair is offered", "waiting", shown("collision", { tickets: [3] }), "waiting", { forewarned: true, collidesWith: [3] }],
  ["a revert is reported", "landed", shown("revert", { by: 9 }), "landed", { seen: true, revertWatch: { known: 9 } }],

  ["it takes in a task", "waiting", { kind: "absorbed", task: { name: "t0", commits: ["z"] }, into: "t1" }, "waiting", { commits: ["z", "a"] }],
  ["its parent is taken in", "waiting (stacked on t0)", { kind: "absorbed", task: { name: "t0" }, into: "t2" }, "waiting", { parent: "t2" }],
  ["a repair moves below it", "waiting", { kind: "restacked", parent: "t0", base: "z", head: "b", commits: ["b"] }, "waiting", { parent: "t0", commits: ["a", "b"] }],
  ["its branch is renamed", "refused", moved({ is: "branch", branch: "trunk", from: "main" }), "unqueued", { movedFrom: "main", failedBefore: true }],
  ["the origin moves with its queue", "waiting", moved({ is: "origin", url: "new", hasQueue: true }), "waiting", { url: "new" }],
  ["the origin moves without it", "waiting", moved({ is: "origin", url: "new", hasQueue: false }), "unqueued", { url: "new" }],
  ["a worktree adopts it", "waiting", moved({ is: "worktree", worktree: "w" }), "waiting", { worktree: "w" }],
  ["a worktree submits its key", "waiting (in no worktree)", moved({ is: "unclaimed", worktree: "w" }), "waiting", { worktree: "w" }],
  ["a second worktree submits its key", "waiting", moved({ is: "unclaimed", worktree: "w" }), "waiting", { worktree: null }],
];

const stateOf = (one) => taskState(one) + (isVetoed(one) ? ", vetoed" : "");

for (const [what, before, event, after, fields] of ROWS) {
  test(`${before} → ${after}: ${what}`, () => {
    const old = structuredClone(BEFORE[before]);
    assert.equal(stateOf(old), before.split(" (")[0]);
    const changed = apply(old, event);
    assert.deepEqual(old, BEFORE[before]);
    assert.equal(stateOf(changed), after);
    const said = { ...changed, ...lastTicket(changed) };
    for (const [name, value] of Object.entries(fields)) assert.deepEqual(said[name], value, name);
  });
}

test("the table and the README list the same events as the code", () => {
  const kindsIn = (path, pattern) =>
    [
      ...new Set(
        readFileSync(new URL(`../../../../${path}`, import.meta.url), "utf8").match(pattern),
      ),
    ]
      .sort();
  const kinds = kindsIn("src/landing/clone/tasks/task-event.ts", /(?<=kind: ")[a-z-]+/g);
  assert.deepEqual([...new Set(ROWS.map(([, , { kind }]) => kind))].sort(), kinds);
  const named = kindsIn("src/landing/clone/README.md", /(?<=`)[a-z-]+(?=`)/g);
  assert.deepEqual(kinds.filter((kind) => !named.includes(kind)), []);
});
