/** Takes tasks out of the queue, for a repair or for good. */
import { isAgentqError } from "../../../../../errors.ts";
import type { Context } from "../../../call/context.ts";
import type { Call } from "../../../call/options.ts";
import {
  type LandingSession,
  openSession,
  outboxOrNull,
  withNewSnapshot,
} from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { WITHDRAWAL } from "../../../../queue/chain/decisions.ts";
import { REASONS } from "../../../../queue/chain/reasons.ts";
import { beingDelivered, cancelTogether, closeTask } from "../../../submission/deliver/cancel.ts";
import { deliverOutbox } from "../../../submission/deliver/saved.ts";
import { type NewClaims, pushClaims, releaseRepair } from "../../../submission/sharing/claims.ts";
import { unnotedTicket } from "../../../../clone/enqueue/find-ticket.ts";
import { withdraw as withdrawRecord } from "../../../../clone/enqueue/resume.ts";
import { describeTask } from "../../../../clone/tasks/naming.ts";
import { forgetLostTickets } from "../../../../clone/tasks/numbers.ts";
import { mayChange, refreshTasks } from "../../../../clone/tasks/refresh.ts";
import { lastTicket, type Task, taskState } from "../../../../clone/tasks/task.ts";
import { unlessFailed } from "../../../call/optional.ts";
import { callOn, ownTasks } from "./find.ts";

/** Opens the call's queue, delivers the saved submissions, and brings its tasks up to date. The named one may be over. */
export async function openTaskQueue(context: Context, named?: string): Promise<LandingSession> {
  const outbox = await outboxOrNull(context);
  const opened = await openSession(context, { cached: true });
  const { snapshot } = outbox
    ? await deliverOutbox(context, opened, outbox, { heedsFaults: true })
    : opened;
  const session = { ...opened, snapshot };
  // Comparing the tickets costs requests, but an empty queue shows the loss by itself.
  if (named !== undefined || snapshot.queue === null) {
    await forgetLostTickets(tasksOf(context), session, context.signal);
  }
  await refreshTasks(
    tasksOf(context),
    session,
    context.signal,
    (task) => task.name === named || mayChange(task),
  );
  return session;
}

/** Takes the tasks' submissions out of the outbox, unless the queue has them. */
export async function dropUnsent(
  context: Context,
  { queue, snapshot }: LandingSession,
  tasks: readonly Task[],
): Promise<void> {
  const submissions = await outboxOrNull(context);
  const records = await submissions?.list({ undelivered: true }) ?? [];
  for (const task of tasks) {
    for (const record of records.filter((one) => one.task === task.id)) {
      if (
        !await withdrawRecord(queue, record, { submissions: submissions!, signal: context.signal })
      ) {
        if (await unnotedTicket(queue, snapshot, record, context.signal)) continue;
        throw beingDelivered(task);
      }
      if (record.since !== snapshot.queueHead) continue;
      context.progress.warn(
        `the origin may still finish an interrupted push of ${
          describeTask(task)
        }. If status lists it, repeat this command.`,
      );
    }
  }
}

/**
 * Makes sure that no ticket of the task can land or be approved.
 * @param claims go with the first cancellation
 * @returns the session with the queue as it is afterwards, or null if it is too late
 */
export async function withdraw(
  context: Context,
  session: LandingSession,
  name: string,
  claims?: NewClaims,
): Promise<LandingSession | null> {
  const store = tasksOf(context);
  const current = (): Task => store.get(name)!;
  if (lastTicket(current()).reason === REASONS.approval) {
    await close(context, session, current(), WITHDRAWAL);
    session = await withNewSnapshot(context, session);
    await refreshTasks(store, session, context.signal);
  }
  for (const { ticket, reason } of current().tickets) {
    if (ticket === null || reason !== null) continue;
    const { outcomes, snapshot } = await cancelTogether(context, session, [ticket], claims);
    claims = undefined;
    if (outcomes.get(ticket) === "on-branch") return null;
    session = { ...session, snapshot };
    await refreshTasks(store, session, context.signal);
  }
  if (claims) await pushClaims(context, session, claims);
  return taskState(current()) === "landed" ? null : session;
}

async function close(
  context: Context,
  session: LandingSession,
  task: Task,
  why: string | null,
): Promise<void> {
  // The origin knows the task by its last ticket, even if a repair of that was never sent.
  const tickets = task.tickets.filter(({ ticket }) => ticket !== null);
  if (tickets.length === 0) return;
  const { ticket, candidate, reason, closed, needsChanges } = lastTicket({ tickets });
  if (ticket === null || reason === null || closed && !needsChanges) return;
  await closeTask(context, session, { ticket, candidate, kind: "given up", reason: why });
}

/** Records that a withdrawn task is no longer wanted, here and for the project's owner. */
export async function giveUp(
  context: Context,
  session: LandingSession,
  name: string,
): Promise<void> {
  const task = (await tasksOf(context).record(name, { kind: "given-up" }))!;
  try {
    await close(context, await withNewSnapshot(context, session), task, null);
  } catch (error) {
    if (!isAgentqError(error) || context.signal.aborted) throw error;
    context.progress.warn(
      `other clones still list ${describeTask(task)} as open: ${error.message}`,
    );
  }
}

/** Ends the repairs that this worktree has begun. Their tasks need the agent again, and `wait` says so. */
export async function endRepairs(context: Context, except?: string): Promise<void> {
  for (const { name, mark } of ownTasks(context)) {
    if (mark !== "reopened" || name === except) continue;
    const ended = await tasksOf(context).record(name, { kind: "repair-ended" });
    // The claim ends by itself, and leaving a repair must work without the origin.
    await unlessFailed(context, null, async () => {
      const session = await openSession(callOn(context as Call<unknown>, ended!));
      await releaseRepair(context, session, ended!);
    });
  }
}
