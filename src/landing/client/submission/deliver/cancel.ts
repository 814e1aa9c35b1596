/** Cancels a ticket, for `cancel` and for a submission that replaces it. */
import { AgentqError, isAgentqError } from "../../../../errors.ts";
import { systemClock } from "../../../../platform/clock.ts";
import type { Context } from "../../call/context.ts";
import {
  type LandingSession,
  outboxOrNull,
  placeOfQueue,
  ticketEntry,
  worktreeName,
} from "../../call/session.ts";
import { numberOf, type ResultEntry, type TicketEntry } from "../../../queue/chain/chain.ts";
import { claimsUpdate } from "../../../queue/chain/claims.ts";
import { describeClosing, requestsChanges } from "../../../queue/chain/decision-text.ts";
import {
  closeTicket,
  type Closing,
  type Decision,
  decisionOn,
  isClosing,
  overrules,
} from "../../../queue/chain/decisions.ts";
import type { Follows } from "../../../queue/chain/message-schemas.ts";
import { readSnapshot, type Snapshot } from "../../../queue/chain/snapshot.ts";
import { taskNumberOf } from "../../../queue/chain/task-names.ts";
import type { RunSubject } from "../../../checks/runs/types.ts";
import { type Cancellation, isOnBranch, requestCancels } from "../../../queue/lease/operator.ts";
import { isSame } from "../../../clone/outbox/matching.ts";
import { closingOf } from "../../../clone/enqueue/fence.ts";
import { participantId } from "../../../clone/enqueue/participant.ts";
import { describeTask } from "../../../clone/tasks/naming.ts";
import { nameOfUser } from "../../../clone/working-copy/identity.ts";
import { stopRuns } from "../conclude/results.ts";
import { type NewClaims, pushClaims } from "../sharing/claims.ts";
import { listTasks, tasksInQueue, tasksOf } from "../../call/tasks.ts";
import { findTasks, isInQueue, type Task } from "../../../clone/tasks/task.ts";

/** The ticket's result if it has one; `on-branch` if it has landed without a result so far, or the host is landing it. */
type Outcome = "cancelled" | "on-branch" | ResultEntry;

/** Cancels a ticket and stops its checks on this machine. */
export async function cancelIn(
  context: Context,
  session: LandingSession,
  ticket: number,
): Promise<Outcome> {
  return (await cancelTogether(context, session, [ticket])).outcomes.get(ticket)!;
}

/** Cancels the tickets and changes the claims, in one push if the origin takes both. */
async function cancelWithClaims(
  context: Context,
  { queue, snapshot }: LandingSession,
  tickets: readonly number[],
  claims: NewClaims | undefined,
): Promise<Cancellation> {
  const { signal } = context;
  const options = { clock: systemClock, by: participantId(), signal };
  if (claims === undefined) return await requestCancels(queue, snapshot, tickets, options);
  const along = (now: Snapshot) => claimsUpdate(queue, now, claims.change, signal);
  let done: Cancellation;
  try {
    done = await requestCancels(queue, snapshot, tickets, { ...options, along });
  } catch (error) {
    if (!isAgentqError(error, "push-refused", "forbidden", "atomic-unsupported")) throw error;
    // The origin may refuse only the ref of the claims.
    const now = await readSnapshot(queue, signal);
    await pushClaims(context, { queue, snapshot: now }, claims);
    return await requestCancels(queue, now, tickets, options);
  }
  if (!done.hasPushed) await pushClaims(context, { queue, snapshot: done.snapshot }, claims);
  return done;
}

/** Like {@link cancelIn}, with one push for all the tickets and the claims. It also returns the queue afterwards. */
export async function cancelTogether(
  context: Context,
  session: LandingSession,
  tickets: readonly number[],
  claims?: NewClaims,
): Promise<{ outcomes: Map<number, Outcome>; snapshot: Snapshot }> {
  const { signal } = context;
  const { queue, snapshot } = session;
  const outcomes = new Map<number, Outcome>(tickets.map((ticket) => [ticket, "on-branch"]));
  const open: number[] = [];
  for (const ticket of tickets) {
    if (!await isOnBranch(queue, snapshot, ticket, signal)) open.push(ticket);
  }
  const requested = await cancelWithClaims(context, session, open, claims);
  const done = { outcomes, snapshot: requested.snapshot };
  const cancelled: { ticket: number; entry: TicketEntry | undefined }[] = [];
  for (const [ticket, outcome] of requested.outcomes) {
    if (outcome !== "announced") outcomes.set(ticket, outcome);
    if (outcome !== "cancelled") continue;
    const entry = ticket <= numberOf(snapshot.queue)
      ? await queue.chains.find("queue", snapshot.queue!, ticket, signal)
      : undefined;
    cancelled.push({ ticket, entry });
  }
  if ([...outcomes.values()].every((outcome) => outcome === "on-branch")) return done;
  await stopRuns(context, session, (run) =>
    run.last < snapshot.next ||
    cancelled.some(({ ticket, entry }) =>
      mayHold(run, ticket, entry && taskNumberOf(entry.message))
    ));
  if (cancelled.length === 0) return done;

  // The user knows of the cancellation. Mark it as reported, so that the next submit queues a new ticket.
  const outbox = await outboxOrNull(context);
  const place = placeOfQueue(context, queue);
  for (const record of await outbox?.list().catch(() => []) ?? []) {
    if (!cancelled.some(({ ticket }) => ticket === record.ticket) || !isSame(record, place)) {
      continue;
    }
    outbox!.setReported(record, true);
  }
  const tasks = listTasks(context).filter((one) => isInQueue(one, place));
  for (const { ticket, entry } of cancelled) {
    for (const task of findTasks(tasks, ticket)) {
      const by = task.worktree === worktreeName(context) ? "own-cancel" : "other-worktree";
      const ending = { by, reason: "cancelled" } as const;
      const key = { ticket, ...(entry && { candidate: entry.message.candidate }) };
      await tasksOf(context).record(task.name, { kind: "ended-here", key, ending });
    }
  }
  return done;
}

/** A run's range also spans the tickets that were left out of it. */
export function mayHold(
  { first, last, tasks }: Pick<RunSubject, "first" | "last" | "tasks">,
  ticket: number,
  task: number | undefined,
): boolean {
  if (ticket < first || ticket > last) return false;
  return task === undefined || tasks === undefined || tasks.includes(task);
}

/**
 * A decision and a ticket go to different refs, so their pushes can cross. Each side reads the other's ref after its
 * own push, and whichever sees both cancels the ticket.
 * @param isRepair the ticket answers a request for changes
 */
export async function cancelIfClosed(
  context: Context,
  session: LandingSession,
  ticket: number,
  follows: Follows,
  isRepair = false,
): Promise<void> {
  const { signal } = context;
  const { queue } = session;
  const snapshot = await readSnapshot(queue, signal);
  const closing = await closingOf(queue, snapshot, follows, signal);
  if (closing && isRepair && requestsChanges(closing)) return;
  if (
    closing === null || await cancelIn(context, { ...session, snapshot }, ticket) !== "cancelled"
  ) return;
  const { candidate } = (await ticketEntry(context, { queue, snapshot }, ticket)).message;
  await closeTicket(queue, snapshot, { ...closing, ticket, candidate }, signal);
  throw new AgentqError(
    "task-cancelled",
    requestsChanges(closing)
      ? describeClosing(closing, follows.first)
      : `task ${follows.first} was cancelled: ${describeClosing(closing)}`,
  );
}

/** Ends a task for every clone. If it is this worktree's own, its agent needs no telling. */
export async function closeTask(
  context: Context,
  { queue, snapshot }: LandingSession,
  closing: Omit<Closing, "at" | "by">,
): Promise<Decision> {
  const { signal } = context;
  const by = nameOfUser(context.repositoryOrNull());
  const earlier = await decisionOn(queue, snapshot, closing, signal);
  const decision = await closeTicket(queue, snapshot, { ...closing, by }, signal);
  const isOld = earlier && isClosing(earlier) && !overrules(decision, earlier);
  if (!isClosing(decision) || isOld) return decision;
  const why = describeClosing(decision);
  const ending = { by: "decision", why, needsChanges: requestsChanges(decision) } as const;
  const event = { kind: "ended-here", key: closing, ending } as const;
  for (const task of findTasks(tasksInQueue(context, queue), closing.ticket)) {
    const isOwn = task.worktree === worktreeName(context);
    if (isOwn) await tasksOf(context).record(task.name, event);
  }
  return decision;
}

/** The error for a task whose saved submission cannot be withdrawn now. */
export const beingDelivered = (task: Task): AgentqError =>
  new AgentqError("submission-busy", `another process is delivering ${describeTask(task)}`, {
    hint: "Run the same command again.",
  });
