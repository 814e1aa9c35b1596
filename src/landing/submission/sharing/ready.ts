/** Queues anybody's task again if its cause has gone and its commit needs no replay. That takes no clone. */
import { isAgentqError } from "../../../errors.ts";
import { systemClock } from "../../../platform/clock.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, reaches, repositoryWith } from "../../call/session.ts";
import { numberOf } from "../../chain/chain.ts";
import { readSnapshot } from "../../chain/snapshot.ts";
import { requestOf } from "../../outbox/request.ts";
import { isFenced } from "../../submit/fence.ts";
import { participantId } from "../../submit/participant.ts";
import { pushTicket } from "../../submit/push.ts";
import {
  type Ledger,
  liveClaim,
  newestTicket,
  type SharedTask,
} from "../../tasks/ledger/derive.ts";
import { titleOfShared } from "../../tasks/ledger/open.ts";
import { quoteTitle } from "../../tasks/naming.ts";
import { cancelIfClosed } from "../deliver/cancel.ts";
import { ledgerFrom, mayBeShared } from "./lookup.ts";

const REQUEUE = "requeue-";

/** Returns how many tasks got a ticket. A failure is only a warning, because the tasks stay open. */
export async function requeueReady(context: Context, session: LandingSession): Promise<number> {
  if (!mayBeShared(session.snapshot)) return 0;
  const { progress, signal } = context;
  let queued = 0;
  function warn(error: unknown): null {
    if (!isAgentqError(error) || signal.aborted) throw error;
    if (!isFenced(error)) progress.warn(`an open task could not be queued again: ${error.message}`);
    return null;
  }
  const ledger = await ledgerFrom(context, session).catch(warn);
  for (const task of ledger?.tasks ?? []) {
    if (task.needs !== "requeue" || !task.row.shared || liveClaim(task, Date.now())) continue;
    const ticket = await queueUnchanged(context, session, ledger!, task).catch(warn);
    if (ticket === null) continue;
    progress.line(
      `queued task ${task.number} ${quoteTitle(titleOfShared(task))} again`,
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
  const { oid, message } = await queue.chains.find(
    "queue",
    snapshot.queue!,
    task.last.ticket,
    signal,
  );
  if (task.state === "blocked" && message.agentq!.submission.startsWith(REQUEUE)) return null;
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
  const sender = { submission: REQUEUE + oid, submitter: participantId(), submittedAt: Date.now() };
  const { objects } = await repositoryWith(context, session, [message.candidate]);
  const draft = { ...requestOf(message), follows, ...sender };
  const options = { clock: systemClock, objects, signal, since: snapshot.queueHead };
  const entry = await pushTicket(queue, await readSnapshot(queue, signal), draft, options);
  await cancelIfClosed(context, session, numberOf(entry), follows);
  return numberOf(entry);
}
