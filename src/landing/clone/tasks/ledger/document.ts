/** Says what has become of a task. Everything that states a task's fate starts from here. It does no I/O. */
import type { Flags } from "../../../../advice/command.ts";
import { REASONS, WITHDRAWAL } from "../../../queue/chain/reasons.ts";
import type { SharedFacts } from "../refusal/facts.ts";
import { commandOf, stepAfterRefusal } from "../refusal/table.ts";
import type { Attempt } from "../task.ts";
import {
  isConflictedRevert,
  isFailedRevert,
  isUnfinished,
  keyOfTask,
  type Ledger,
  liveClaim,
  type SharedTask,
} from "./derive.ts";
import { parentIn, reservedUntil, titleOfShared } from "./open.ts";
import type { TaskStatusDocument } from "./schema.ts";
import { type StateWord, wordForReason } from "./states.ts";

export interface Reader {
  readonly branch: string;
  /** Those that a command needs for the queue. */
  readonly flags: Flags;
  readonly now: number;
}

/** The task whose ticket carries this one's commits, or else this one. */
const carrierOf = (ledger: Ledger, task: SharedTask): SharedTask =>
  ledger.taskOf(task.carrier ?? -1) ?? task;

const revertsOf = (ledger: Ledger, task: SharedTask): SharedTask[] =>
  carrierOf(ledger, task).reverts.map((ticket) => ledger.taskOf(ticket)!)
    .filter(({ number }) => number > task.number);

/** The task that has reverted this one, unless that was reverted too. */
export const revertInEffect = (ledger: Ledger, task: SharedTask): SharedTask | undefined =>
  revertsOf(ledger, task).findLast((revert) => !revertInEffect(ledger, revert));

/** The task, and the later ones that its fate depends on. */
export const tasksDeciding = (ledger: Ledger, task: SharedTask): SharedTask[] => [
  task,
  carrierOf(ledger, task),
  ...revertsOf(ledger, task).flatMap((revert) => tasksDeciding(ledger, revert)),
];

/** Of the tasks with each key, the one whose fate depends on the highest ticket. A listing shows it first. */
export function newestOfKeys(ledger: Ledger, keys: readonly string[]): SharedTask[] {
  const ticketOf = (task: SharedTask): number => carrierOf(ledger, task).last.ticket;
  const oldestFirst = ledger.tasks.toSorted((a, b) => ticketOf(a) - ticketOf(b));
  const byKey = new Map(oldestFirst.map((task) => [keyOfTask(task), task]));
  return [...new Set(keys)].flatMap((key) => byKey.get(key) ?? []);
}

const reasonOf = ({ withdrawn, reason }: Attempt): string | null => withdrawn ? WITHDRAWAL : reason;

export function documentOfTask(
  ledger: Ledger,
  task: SharedTask,
  { branch, flags, now }: Reader,
): TaskStatusDocument {
  const { number, rows } = task;
  const deciding = carrierOf(ledger, task);
  const { last, needs = null } = deciding;
  const revert = revertInEffect(ledger, task);
  const parent = isUnfinished(task) ? parentIn(ledger, task) : undefined;
  const claim = needs === null ? undefined : liveClaim(deciding, now);
  const times = tasksDeciding(ledger, task)
    .flatMap((
      one,
    ) => [one.rows.at(-1)!.submittedAt, one.result?.endedAt ?? 0, one.closing?.at ?? 0]);
  return {
    schema: "agentq.task-status/1",
    number,
    branch,
    key: keyOfTask(task) ?? null,
    state: revert ? "reverted" : stateOf(deciding, claim !== undefined),
    landed: last.landed ?? null,
    onBranch: null,
    ...(deciding.result?.checksIgnored && { checksIgnored: true }),
    ticket: last.ticket,
    reason: last.needsChanges ? "declined" : reasonOf(last),
    endedAt: deciding.result?.endedAt ?? null,
    updatedAt: Math.max(...times),
    title: titleOfShared(task),
    message: rows.findLast(({ description }) => description)?.description ?? titleOfShared(task),
    author: rows[0]!.author ?? null,
    worktree: rows[0]!.worktree ?? null,
    needs,
    parent: parent && parent.state !== "landed" ? parent.number : null,
    includedIn: deciding === task ? null : deciding.number,
    claimedBy: claim?.by ?? null,
    reservedUntil: reservedUntil(deciding, now),
    takeovers: task.claim?.takeovers ?? 0,
    command: commandFor(ledger, deciding, { branch, flags, now }),
    ended: endOf(task, revert),
    tickets: task.tickets.map((attempt, index) => ({
      ticket: attempt.ticket!,
      candidate: attempt.candidate,
      state: wordForReason(reasonOf(attempt)),
      reason: reasonOf(attempt),
      submittedAt: rows[index]!.submittedAt,
      repairedBy: attempt.by ?? null,
      overrides: rows[index]!.overrides,
    })),
  };
}

export const openTasksIn = (ledger: Ledger, reader: Reader): TaskStatusDocument[] =>
  ledger.tasks.filter(isUnfinished).map((task) => documentOfTask(ledger, task, reader));

function stateOf({ state, last }: SharedTask, isClaimed: boolean): StateWord {
  if (state === "closed") return "cancelled";
  if (isClaimed) return "reopened";
  if (last.needsChanges) return "refused";
  // A stranger's repair that left nothing to land may have dropped the work.
  if (state === "refused" && last.reason === REASONS.nothing) return "refused";
  return wordForReason(reasonOf(last));
}

function endOf(
  { state, closing }: SharedTask,
  revert: SharedTask | undefined,
): TaskStatusDocument["ended"] {
  if (revert) {
    const [by, at] = [revert.rows[0]!.author ?? null, revert.result?.endedAt ?? null];
    return { by, reason: titleOfShared(revert), at, task: revert.number };
  }
  const { by = null, reason = null, at = null, cause } = closing ?? {};
  return state === "closed" || state === "refused" && closing
    ? { by, reason, ...cause !== undefined && { cause }, at, task: null }
    : null;
}

export function sharedFactsOf(
  ledger: Ledger,
  task: SharedTask,
  { flags, now }: Reader,
): SharedFacts {
  const { number, needs = null } = task;
  const parent = needs === null ? undefined : parentIn(ledger, task);
  return {
    number,
    flags,
    needs,
    isFailedRevert: isFailedRevert(task),
    isClaimed: liveClaim(task, now) !== undefined,
    parent: parent && { number: parent.number, isClosed: parent.state === "closed" },
  };
}

function commandFor(ledger: Ledger, task: SharedTask, reader: Reader): string | null {
  // A list has the task below too, with its own command.
  if (task.needs === "parent") return null;
  const { ticket, reason, branchWasBroken = false } = task.last;
  const step = stepAfterRefusal({
    ticket,
    reason: reason ?? "",
    isBranchBlamed: branchWasBroken,
    isUnmergeable: isConflictedRevert(task),
    hasCommand: false,
    shared: sharedFactsOf(ledger, task, reader),
  });
  return commandOf(step, ticket, reader.flags);
}
