/** Takes tasks out of the queue, for a repair or for good. */
import { isAgentqError } from "../../../errors.ts";
import type { Context } from "../../call/context.ts";
import {
  type LandingSession,
  openSession,
  outboxOrNull,
  placeOfQueue,
} from "../../call/session.ts";
import { tasksOf } from "../../call/tasks.ts";
import { closeTicket } from "../../chain/decisions.ts";
import { REASONS } from "../../chain/reasons.ts";
import { readSnapshot } from "../../chain/snapshot.ts";
import { policyOf } from "../../submission/admit/clone-view.ts";
import { cancelIn } from "../../submission/deliver/cancel.ts";
import { deliverOutbox } from "../../submission/deliver/saved.ts";
import { markTask, refreshTasks, updateTicket } from "../../tasks/events.ts";
import { describeTask, lastTicket, type Task, tasksAbove, taskState } from "../../tasks/task.ts";
import { nameOfUser } from "../../working-copy/identity.ts";
import { ownTasks } from "./find.ts";

/** Opens the call's queue, delivers the saved submissions, and brings its tasks up to date. */
export async function openTaskQueue(context: Context): Promise<LandingSession> {
  const outbox = await outboxOrNull(context);
  const opened = await openSession(context, { cached: true });
  const { snapshot } = outbox ? await deliverOutbox(context, opened, outbox) : opened;
  const session = { ...opened, snapshot };
  await refreshTasks(tasksOf(context), session, context.signal);
  return session;
}

async function reread(context: Context, session: LandingSession): Promise<LandingSession> {
  const now = { ...session, snapshot: await readSnapshot(session.queue, context.signal) };
  await refreshTasks(tasksOf(context), now, context.signal);
  return now;
}

/** Makes sure that no ticket of the task can land or be approved. Returns false if it is too late. */
export async function withdraw(
  context: Context,
  session: LandingSession,
  name: string,
): Promise<boolean> {
  const current = (): Task => tasksOf(context).get(name)!;
  if (lastTicket(current()).reason === REASONS.approval) {
    await close(context, session, current());
    session = await reread(context, session);
  }
  for (const { ticket, reason } of current().tickets) {
    if (ticket === null || reason !== null) continue;
    if (await cancelIn(context, session, ticket) === "on-branch") return false;
    session = await reread(context, session);
  }
  return taskState(current()) !== "landed";
}

/** With older settings, a lander does not stop the tickets above a withdrawn one from landing its work. */
export async function withdrawAbove(
  context: Context,
  session: LandingSession,
  task: Task,
): Promise<void> {
  const store = tasksOf(context);
  const place = placeOfQueue(context, session.queue);
  if (policyOf({ context, session, place }, task.head) !== "combine") return;
  for (const one of tasksAbove(store.list(), task).filter((one) => taskState(one) === "waiting")) {
    await updateTicket(store, one, lastTicket(one), { withdrawn: true });
    await withdraw(context, await reread(context, session), one.name);
  }
}

async function close(
  context: Context,
  { queue, snapshot }: LandingSession,
  task: Task,
): Promise<void> {
  const { ticket, candidate, reason, closed } = lastTicket(task);
  if (ticket === null || reason === null || reason === REASONS.cancelled || closed) return;
  const by = nameOfUser(context.repository());
  await closeTicket(
    queue,
    snapshot,
    { ticket, candidate, kind: "given up", by, reason: null },
    context.signal,
  );
}

/** Records that a withdrawn task is no longer wanted, here and for the project's owner. */
export async function giveUp(
  context: Context,
  session: LandingSession,
  name: string,
): Promise<void> {
  const task = (await markTask(tasksOf(context), name, "given-up"))!;
  try {
    await close(context, session, task);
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
    await tasksOf(context).update(name, (task) => ({
      ...task,
      mark: undefined,
      reopenedAt: undefined,
      // A ticket that `reopen` has withdrawn must not count as given up.
      tickets: task.tickets.map((one) =>
        one.reason === REASONS.cancelled || one.closed ? { ...one, withdrawn: true } : one
      ),
    }));
  }
}
