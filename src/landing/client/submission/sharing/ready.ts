/** Queues anybody's task again if its cause has gone and its commit needs no replay. That takes no clone. */
import { isAgentqError } from "../../../../errors.ts";
import { systemClock } from "../../../../platform/clock.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, reaches, repositoryWith, ticketEntry } from "../../call/session.ts";
import { numberOf } from "../../../queue/chain/chain.ts";
import { readSnapshot } from "../../../queue/chain/snapshot.ts";
import { requestOf } from "../../../clone/outbox/request.ts";
import { isFenced } from "../../../clone/enqueue/fence.ts";
import { participantId } from "../../../clone/enqueue/participant.ts";
import { pushTicket } from "../../../clone/enqueue/push.ts";
import {
  type Ledger,
  liveClaim,
  newestTicket,
  type SharedTask,
} from "../../../clone/tasks/ledger/derive.ts";
import { titleOfShared } from "../../../clone/tasks/ledger/open.ts";
import { quoteTitle } from "../../../clone/tasks/naming.ts";
import { cancelIfClosed } from "../deliver/cancel.ts";
import { ledgerFrom } from "./lookup.ts";

const REQUEUE = "requeue-";
const SECOND_OPINION = `${REQUEUE}doubt-`;

interface RequeueOptions {
  /** The caller is going to run checks, so it also takes the tasks for which one other machine has blamed the branch. */
  readonly runsChecks?: boolean;
  /** It takes no other tasks. */
  readonly onlyDoubted?: boolean;
}

/** Returns how many tasks got a ticket. A failure is only a warning, because the tasks stay open. */
export async function requeueReady(
  context: Context,
  session: LandingSession,
  { runsChecks, onlyDoubted }: RequeueOptions = {},
): Promise<number> {
  if (session.snapshot.queue === null) return 0;
  const { progress, signal } = context;
  let queued = 0;
  function warn(error: unknown): null {
    if (!isAgentqError(error) || signal.aborted) throw error;
    if (!isFenced(error)) progress.warn(`an open task could not be queued again: ${error.message}`);
    return null;
  }
  const ledger = await ledgerFrom(context, session).catch(warn);
  const stranded = ledger?.tasks.filter(({ needs }) => needs === "branch") ?? [];
  const isDoubted = runsChecks && stranded.length > 0 &&
    await (await import("./second-opinion.ts")).needsSecondOpinion(context, session, stranded)
      .catch(warn);
  for (const task of ledger?.tasks ?? []) {
    const isReady = task.needs === "branch" ? isDoubted : task.needs === "requeue" && !onlyDoubted;
    if (!isReady || task.row.task === undefined || liveClaim(task, Date.now())) continue;
    const ticket = await queueUnchanged(context, session, ledger!, task).catch(warn);
    if (ticket === null) continue;
    const why = task.needs === "branch" ? ", because only one machine has blamed the branch" : "";
    progress.line(
      `queued task ${task.number} ${
        quoteTitle(titleOfShared(task))
      } again, as ticket ${ticket}${why}`,
    );
    queued++;
  }
  return queued;
}

/** The new ticket keeps its `after`, so a lander still checks that it adds no other task's work. */
async function queueUnchanged(
  context: Context,
  session: LandingSession,
  ledger: Ledger,
  task: SharedTask,
): Promise<number | null> {
  const { signal } = context;
  const { origin, queue, snapshot } = session;
  const { oid, message } = await ticketEntry(context, session, task.last.ticket);
  const prefix = task.needs === "branch" ? SECOND_OPINION : REQUEUE;
  const hasOneTry = task.state === "blocked" || task.needs === "branch";
  if (hasOneTry && message.agentq!.submission.startsWith(prefix)) return null;
  for (const { ticket, commit } of task.row.after ?? []) {
    const { landed, candidate } = ledger.taskOf(ticket)?.last ?? {};
    if (!landed || candidate !== commit && !await reaches(context, origin, candidate!, commit)) {
      return null;
    }
  }
  const follows = {
    first: task.number,
    last: newestTicket(task),
    unlessClosed: task.last.ticket,
    by: task.last.by,
  };
  // Every lander derives the same submission id.
  const sender = { submission: prefix + oid, submitter: participantId(), submittedAt: Date.now() };
  const { objects } = await repositoryWith(context, session, [message.candidate]);
  const draft = { ...requestOf(message), follows, ...sender };
  const options = { clock: systemClock, objects, signal, since: snapshot.queueHead };
  const entry = await pushTicket(queue, await readSnapshot(queue, signal), draft, options);
  await cancelIfClosed(context, session, numberOf(entry), follows);
  return numberOf(entry);
}
