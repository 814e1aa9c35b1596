/** Takes a `wait` or a repeated `submit` past a ticket that needs approval: to the ticket of its approval, or to its decline. */
import { isAgentqError } from "../../../errors.ts";
import { systemClock } from "../../../platform/clock.ts";
import { type LandingSession, ticketEntry } from "../call/session.ts";
import { tasksOf } from "../call/tasks.ts";
import { ownTaskNumber } from "../call/ticket-name.ts";
import { readDecisions } from "../../queue/chain/decision-log.ts";
import { decisionOn } from "../../queue/chain/decisions.ts";
import { findResult, hasResult } from "../../queue/chain/early.ts";
import type { Result } from "../../queue/chain/messages.ts";
import { REASONS } from "../../queue/chain/reasons.ts";
import { readSnapshot } from "../../queue/chain/snapshot.ts";
import { taskOrTicketName } from "../../queue/chain/task-names.ts";
import { readControl } from "../../queue/lease/control.ts";
import type { SubmitRequest } from "../../clone/outbox/request.ts";
import { charge } from "../../clone/outbox/wait-for-holder.ts";
import { ignoredOptions } from "../../clone/enqueue/resubmit.ts";
import { refreshTasks } from "../../clone/tasks/refresh.ts";
import { hasUnseenRefusal, lastTicket, type Task } from "../../clone/tasks/task.ts";
import type { Admission } from "./admit/types.ts";
import { forgetReported } from "./conclude/cleanup.ts";
import type { Pipeline, Queued } from "./types.ts";

/** A person takes minutes or hours. */
const POLL_SECONDS = { disk: 1, network: 8 } as const;

/**
 * The ticket whose result the caller needs. An agent that has not heard of the review yet is told at once, so that it
 * can start other work.
 * @returns null if the time is up and nobody has decided
 */
export async function followApproval(pipeline: Pipeline, queued: Queued): Promise<Queued | null> {
  const { context, options, budget } = pipeline;
  const { signal } = context;
  const { ticket, outbox, records } = queued;
  let { session } = queued;
  const result = (await findResult(session.queue, session.snapshot, ticket, signal))?.message;
  if (result?.reason !== REASONS.approval) return queued;

  for (;;) {
    const task = await refreshedTask(pipeline, session, result);
    const decision = await decisionOn(session.queue, session.snapshot, result, signal);
    if (decision?.kind === "approved") {
      for (const record of records) await forgetReported(context, outbox!, session, record);
      context.progress.line(describeApproval(result.agentq?.number, decision));
      return await followApproval(pipeline, { session, ticket: decision.as, outbox, records: [] });
    }
    const isNews = task ? hasUnseenRefusal(task) : records.length > 0;
    const isReplaced = task !== undefined && lastTicket(task).ticket !== ticket;
    if (decision || isNews || isReplaced || queued.submitted || options.noWait) {
      return { ...queued, session };
    }
    if (budget.left <= 0) return null;
    context.progress.update(
      `${taskOrTicketName(result.agentq?.number, ticket)} waits for a person's approval`,
    );
    session = await charge(budget, () => readLater(pipeline, session));
  }
}

function describeApproval(
  task: number | undefined,
  decision: { ticket: number; as: number },
): string {
  return task === undefined
    ? `ticket ${decision.ticket} was approved, and continues as ticket ${decision.as}`
    : `task ${task} was approved`;
}

/** The waiting ticket that an approval gave this commit. No outbox has it, so a submit would ask for another approval. */
export async function waitingApproval(
  { context, session, outbox, again, replace, warn }: Admission,
  request: SubmitRequest,
): Promise<Queued | null> {
  if (session === null || session.snapshot.unacked === 0 || again || replace !== undefined) {
    return null;
  }
  const { signal } = context;
  const { queue, snapshot } = session;
  const { decisions } = await readDecisions(queue, snapshot, signal);
  const newest = decisions.findLast(({ candidate }) => candidate === request.candidate);
  const decision = newest && await decisionOn(queue, snapshot, newest, signal);
  if (decision?.kind !== "approved" || hasResult(snapshot, decision.as)) return null;
  const ticket = decision.as;
  if ((await readControl(queue, snapshot.lock, signal)).cancelled.includes(ticket)) return null;
  await refreshTasks(tasksOf(context), session, signal);
  context.progress.line(describeApproval(ownTaskNumber(context, queue, ticket), decision));
  ignoredOptions(await ticketEntry(context, session, ticket), { ...request, verifyCmd: null })
    .forEach(warn);
  return { session, ticket, outbox, records: [] };
}

async function refreshedTask(
  { context }: Pipeline,
  session: LandingSession,
  { agentq }: Result,
): Promise<Task | undefined> {
  if (context.repositoryOrNull() === null) return undefined;
  const isOwn = ({ id }: Task): boolean => id === agentq?.task;
  return (await refreshTasks(tasksOf(context), session, context.signal, isOwn)).find(isOwn);
}

async function readLater(
  { context: { signal }, options, budget, warn }: Pipeline,
  session: LandingSession,
): Promise<LandingSession> {
  const seconds = options.poll ??
    POLL_SECONDS[session.queue.chains.isRemote() ? "network" : "disk"];
  await systemClock.sleep(Math.min(seconds * 1000, budget.left), signal);
  try {
    return { ...session, snapshot: await readSnapshot(session.queue, signal) };
  } catch (error) {
    if (signal.aborted || !isAgentqError(error) || !error.retryable) throw error;
    warn(`the queue could not be read for a while: ${error.message}`);
    return session;
  }
}
