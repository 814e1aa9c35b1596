/** Makes `submit` and `wait` follow a task from one of its tickets to the one that decides it. */
import { isAgentqError } from "../../../../errors.ts";
import type { Oid } from "../../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, ticketEntry, withNewSnapshot } from "../../call/session.ts";
import { tasksInQueue, tasksOf } from "../../call/tasks.ts";
import type { ResultEntry } from "../../../queue/chain/chain.ts";
import { hasResult } from "../../../queue/chain/early.ts";
import type { After } from "../../../queue/chain/message-schemas.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";
import { isForQueue } from "../../../clone/outbox/matching.ts";
import { alternativesIn, isBlockedBy } from "../../../clone/tasks/alternatives.ts";
import { labelOf } from "../../../clone/tasks/naming.ts";
import { refreshTasks } from "../../../clone/tasks/refresh.ts";
import { isForBranchOf, lastTicket, type Task, taskState } from "../../../clone/tasks/task.ts";
import type { Admission } from "../admit/types.ts";
import { currentTicket } from "../sharing/lookup.ts";
import type { Pipeline, Prepared, Queued } from "../types.ts";
import { namesOfRivals } from "./rivals.ts";

/** The task that has this candidate as one of several alternatives. */
export function taskWithAlternative(
  context: Context,
  { queue }: LandingSession,
  candidate: Oid,
): Task | undefined {
  return tasksInQueue(context, queue).find((task) => {
    const all = alternativesIn(task.tickets);
    return all.length > 1 && all.some((one) => one.candidate === candidate);
  });
}

/** If the request is a resolution, the ticket ahead that it has merged. */
export const resolvedBy = (submitted: Prepared | undefined): After | undefined =>
  submitted?.request.after?.findLast(({ original }) => original !== undefined);

/** Takes HEAD back from a queued resolution. The other ticket may still be refused, so no work may build on its lines. */
export async function leaveResolution(
  { context, warn }: Pipeline,
  { session, submitted }: Queued,
): Promise<void> {
  const other = resolvedBy(submitted);
  const task = other && taskWithAlternative(context, session, submitted!.request.candidate);
  if (!other || !task || context.repository().head().oid !== submitted!.request.candidate) return;
  try {
    const { moveWorktree } = await import("../requeue.ts");
    await moveWorktree(context, submitted!.request.candidate, task.head);
    const others = await namesOfRivals(context, session, submitted!.request.after);
    const kind = other.supersedes === undefined ? "resolution" : "repair";
    context.progress.line(
      `the ${kind} lands only after ${others}. Otherwise ${labelOf(task)} goes on as it was. ` +
        `Until then, your files have neither the ${kind} nor that work.`,
    );
  } catch (error) {
    if (!isAgentqError(error, "work-tree-dirty")) throw error;
    warn(`this worktree still has the changes of the other task: ${error.message}`);
  }
}

/** The ticket to follow after a refusal that does not decide its task. Null if the result is to be reported. */
export async function nextAlternative(
  pipeline: Pipeline,
  queued: Queued,
  { message: { candidate, landed, reason } }: ResultEntry,
): Promise<Queued | null> {
  const { context } = pipeline;
  const task = landed ? undefined : taskWithAlternative(context, queued.session, candidate);
  if (task === undefined) return null;
  // The agent can correct a faulty resolution while that is checked out.
  const isCheckedOut = candidate !== task.head && context.repository().head().oid === candidate;
  if (queued.submitted && isCheckedOut && !isBlockedBy(reason)) return null;
  await leaveResolution(pipeline, queued);
  const next = await decidingTicket(context, queued, task);
  if (next === null || next.ticket === queued.ticket) return null;
  for (const record of queued.records) queued.outbox!.setReported(record, true);
  return next;
}

/** The ticket that has taken the place of a refused one while it was followed. `submit` follows only its own commit. */
export async function nextOfTask(
  { context }: Pipeline,
  queued: Queued,
  { message }: ResultEntry,
): Promise<Queued | null> {
  const wasKnown = hasResult(queued.session.snapshot, queued.ticket);
  if (message.landed || message.agentq?.number === undefined || wasKnown) return null;
  if (queued.submitted && message.reason !== REASONS.cancelled) return null;
  const session = await withNewSnapshot(context, queued.session);
  const ticket = await currentTicket(context, session, queued.ticket);
  if (ticket <= queued.ticket) return null;
  if (!queued.submitted) return { session, ticket, outbox: queued.outbox, records: [] };
  const entry = await ticketEntry(context, session, ticket);
  return entry.message.candidate === message.candidate
    ? { ...queued, session, ticket, entry }
    : null;
}

/** Submitting a commit again only asks about its task, if that goes on under a ticket which the outbox cannot find. */
export async function repeatedAlternative(
  { context, session, place, outbox, again, replace }: Admission,
  { request: { candidate, urgent } }: Prepared,
): Promise<Queued | null> {
  if (session === null || again || urgent || replace !== undefined) return null;
  const store = tasksOf(context);
  const hasCommit = ({ tickets }: Task): boolean =>
    tickets.some((one) => one.ticket !== null && one.candidate === candidate);
  const before = store.list().findLast((one) => hasCommit(one) && isForBranchOf(one, place));
  if (before === undefined || before.mark) return null;
  const task = (await refreshTasks(store, session, context.signal, hasCommit)).findLast(hasCommit);
  if (task === undefined || task.head !== candidate && !task.isOvertaken) return null;

  const isGoing = (one: Task): boolean => ["waiting", "landed"].includes(taskState(one));
  const records = await outbox?.list({ candidate }) ?? [];
  const isUnrecorded = taskState(task) === "waiting" &&
    !records.some((one) => isForQueue(one, place));
  const isFollowed = alternativesIn(task.tickets).length > 1 && isGoing(before) || isUnrecorded ||
    lastTicket(task).isForeign && isGoing(task);
  return isFollowed ? await decidingTicket(context, { session, outbox }, task) : null;
}

async function decidingTicket(
  context: Context,
  { session, outbox }: Pick<Queued, "session" | "outbox">,
  task: Task,
): Promise<Queued | null> {
  const store = tasksOf(context);
  session = await withNewSnapshot(context, session);
  await refreshTasks(store, session, context.signal);
  const { ticket, candidate } = lastTicket(store.get(task.name) ?? task);
  if (ticket === null) return null;
  const records = (await outbox?.list({ candidate }) ?? []).filter((one) =>
    one.ticket === ticket && one.task === task.id
  );
  return { session, outbox, ticket, records };
}
