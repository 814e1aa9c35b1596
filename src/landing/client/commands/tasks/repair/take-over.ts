/** Chooses the task that `reopen` takes over from another clone, and records it here. */
import { spell } from "../../../../../advice/spell.ts";
import { formatDuration } from "../../../../../platform/format.ts";
import { assertBranchIsClear } from "../../../call/branch.ts";
import type { Context } from "../../../call/context.ts";
import { assertNumberStands } from "../../../call/lost-number.ts";
import { type LandingSession, withNewSnapshot } from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { findResult } from "../../../../queue/chain/early.ts";
import { REASONS } from "../../../../queue/chain/reasons.ts";
import { documentOfResult } from "../../../../reports/documents/documents.ts";
import { withCollisions } from "../../../submission/feedback/failure-causes.ts";
import { requeue } from "../../../submission/requeue.ts";
import { claimantOf } from "../../../submission/sharing/claims.ts";
import { findInLedger, importStack } from "../../../submission/sharing/import.ts";
import { ledgerFrom } from "../../../submission/sharing/lookup.ts";
import { isFenced } from "../../../../clone/enqueue/fence.ts";
import { isBlockedBy } from "../../../../clone/tasks/alternatives.ts";
import {
  isUnfinished,
  type Ledger,
  liveClaim,
  type SharedTask,
} from "../../../../clone/tasks/ledger/derive.ts";
import { isResting, parentIn, reservedUntil } from "../../../../clone/tasks/ledger/open.ts";
import { describeTask, wordsFor } from "../../../../clone/tasks/naming.ts";
import { awaitsChanges, lastTicket, type Task, tasksAbove } from "../../../../clone/tasks/task.ts";
import type { Outcome } from "../shared/document.ts";
import { ownTasks } from "../shared/find.ts";
import { openTaskQueue } from "../shared/withdraw.ts";
import type { Call } from "../../../call/options.ts";
import { inQueueFor } from "../../../call/queue-for.ts";

/** Whether `reopen --next` may take the task now. */
export function isFreeToTake(context: Context, task: SharedTask, own: readonly Task[]): boolean {
  const now = Date.now();
  const claim = liveClaim(task, now);
  if (task.row.task === undefined || task.needs === undefined) return false;
  if (claim) return claim.holder === claimantOf(context);
  const isDue = reservedUntil(task, now) === null ||
    !isResting(task, now) && own.some(({ id }) => id === task.id);
  return isDue && (task.needs === "repair" || task.needs === "requeue");
}

/** The task of a ticket, or the one below it that has to be repaired first. @throws `ticket-unknown` */
export function takeNamed<Document>(context: Call<Document>, ticket: number): Promise<Task> {
  return inQueueFor(context, { is: "number" }, (call) => takeFromQueue(call, ticket));
}

async function takeFromQueue(context: Context, ticket: number): Promise<Task> {
  const session = await openTaskQueue(context);
  await assertBranchIsClear(context, session.queue, { about: "number" });
  await assertNumberStands(context, session, ticket);
  const { ledger, task } = await findInLedger(context, session, ticket);
  return await importLowest(context, session, ledger, task);
}

/** Records the task, and returns it or the one below it that has to be repaired first. */
export async function importLowest(
  context: Context,
  session: LandingSession,
  ledger: Ledger,
  named: SharedTask,
): Promise<Task> {
  const line = new Set([named.carrier === undefined ? named : ledger.taskOf(named.carrier)!]);
  for (const task of line) {
    const parent = parentIn(ledger, task);
    if (task.needs === "parent" && parent && parent.state !== "waiting") {
      line.add(ledger.taskOf(parent.carrier ?? parent.number)!);
    }
  }
  const bottom = [...line].at(-1)!;
  if (bottom !== named) {
    context.progress.line(
      `task ${named.number} depends on task ${bottom.number}, which comes first`,
    );
  }
  return await importStack(context, session, ledger, bottom);
}

/**
 * Queues the tasks that need no edit, and then reopens the oldest one that does.
 * @param reopen throws `task-taken` if another agent was quicker
 */
export async function takeNext(
  context: Context,
  reopen: (task: Task) => Promise<Outcome>,
): Promise<Outcome> {
  const store = tasksOf(context);
  let session = await openTaskQueue(context);
  const branch = session.queue.names.branchName;
  const queued: string[] = [];
  const [replayed, lost] = [new Set<string>(), new Set<string>()];
  for (;; session = await withNewSnapshot(context, session)) {
    const ledger = await ledgerFrom(context, session);
    const own = ownTasks(context);
    const free = ledger.tasks.filter((task) =>
      !lost.has(task.id) && isFreeToTake(context, task, own)
    );
    const begun = free.find((task) => liveClaim(task, Date.now()));
    const ready = !begun && free.find(({ id, needs }) => needs === "requeue" && !replayed.has(id));
    const chosen = begun ?? (ready || free[0]);
    if (chosen === undefined) return { ...withoutTask(ledger), branch, queued };

    const task = await importStack(context, session, ledger, chosen);
    if (ready) {
      replayed.add(chosen.id);
      const done = await requeue(context, session, [task, ...tasksAbove(store.list(), task)]);
      queued.push(...done.queued.map(({ name }) => name));
      continue;
    }
    const outcome = await reopen(task).catch((error) =>
      isFenced(error) ? null : Promise.reject(error)
    );
    if (outcome?.outcome === "reopened") return { ...outcome, queued };
    lost.add(chosen.id);
  }
}

function withoutTask({ tasks }: Ledger): Pick<Outcome, "outcome" | "hint" | "retryAfterMs"> {
  const now = Date.now();
  const open = tasks.filter(isUnfinished);
  const retryAfterMs = Math.min(...open.map((task) => reservedUntil(task, now) ?? Infinity)) - now;
  const isReserved = retryAfterMs < Infinity;
  const hint = [
    open.some(({ state }) => state === "waiting") &&
    `Some are in the queue. To land them, and learn whether one needs you, run ${
      spell("wait", { all: true })
    }`,
    isReserved &&
    `Some are with other agents, or rest after an aborted repair. In ${
      formatDuration(retryAfterMs)
    }, run ${spell("reopen", { next: true })}`,
  ].filter(Boolean).join("\n");
  if (hint !== "") {
    return { outcome: "later", hint, ...(isReserved && { retryAfterMs }) };
  }
  return {
    outcome: "none",
    hint: open.length === 0
      ? null
      : `Some tasks need a person. To list them, run ${spell("status")}`,
  };
}

/** Why the task's last ticket did not land, and with which tasks it collided. */
export async function refusalOf(
  context: Context,
  session: LandingSession,
  task: Task,
): Promise<Pick<Outcome, "refusal">> {
  const { queue, snapshot } = session;
  const { ticket, reason } = lastTicket(task);
  // A conflict is in the files, and the other reports only name steps that reopen has taken.
  const isInformative = ticket !== null && reason !== REASONS.merge &&
    reason !== REASONS.cancelled && !isBlockedBy(reason) &&
    !(reason === REASONS.approval && awaitsChanges(task));
  const result = isInformative ? await findResult(queue, snapshot, ticket, context.signal) : null;
  if (result === null) return {};
  return { refusal: await withCollisions(context, { session }, result, documentOfResult(result)) };
}

/** What an agent that has never seen the task needs to know. */
export function withBriefing(context: Context, task: Task, outcome: Outcome): Outcome {
  const { ticket, reason } = lastTicket(task);
  const above = tasksAbove(tasksOf(context).list(), task).map(describeTask);
  const hint = [
    ...task.imported
      ? [
        `It is the work of ${
          task.imported.author ?? "another clone"
        }. Other agents leave it to you for 30 minutes.`,
      ]
      : [],
    ...reason === REASONS.cancelled && !awaitsChanges(task)
      ? ["It was withdrawn for a repair that never came, so check that it is complete."]
      : [],
    ...above.length > 0
      ? [`Your repair also queues the work above it again: ${above.join(", ")}`]
      : [],
    `To read its change, run ${
      spell("show", ticket ?? undefined, wordsFor(task)[1], { patch: true })
    }`,
    outcome.hint,
  ].join("\n");
  return { ...outcome, hint };
}
