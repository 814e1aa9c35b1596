/** Withdraws the submissions that a candidate replaces. */
import { ticketOf } from "../../submit/find-ticket.ts";
import { spell } from "../../../advice/spell.ts";
import type { Oid } from "../../../git/types.ts";
import { systemClock } from "../../../platform/clock.ts";
import type { LandingSession } from "../../call/session.ts";
import { numberOf } from "../../chain/chain.ts";
import { readSnapshot } from "../../chain/snapshot.ts";
import type { SubmissionRecord } from "../../outbox/submissions.ts";
import { readTasks, recordTask } from "../../outbox/tasks.ts";
import { findSubmission } from "../../submit/enqueue.ts";
import { withdraw } from "../../submit/resume.ts";
import { save } from "../../submit/save.ts";
import { admit } from "../admit/mod.ts";
import type { Admission, Admitted, Replacing, Superseded } from "../admit/types.ts";
import { dropCommand } from "./record-clone.ts";

const REPLACED = "this commit replaces it";

/** Withdraws what a request replaces. A ticket may land before it is cancelled, so the request is then admitted again. */
export async function withdrawReplaced(checked: Admitted | Replacing): Promise<Admitted> {
  if (!("superseded" in checked)) return checked;
  const { admission, request, superseded } = checked;
  const session = await withdrawAll(admission, superseded);
  return await withdrawReplaced(
    await admit({ ...admission, session, hasWithdrawn: true }, request),
  );
}

/** Returns the session with the queue as it is afterwards. */
export async function withdrawAll(
  admission: Admission,
  superseded: readonly Superseded[],
): Promise<LandingSession | null> {
  const { replace, session } = admission;
  const tickets = new Map(replace === undefined ? [] : [[replace, REPLACED]]);
  for (const { record, copy } of superseded) {
    // The copy is saved first, so that a crash cannot lose both.
    if (copy) await saveCopy(admission, record, copy);
    const why = copy ? `it was rebased; ${copy.slice(0, 12)} is queued in its place` : REPLACED;
    const ticket = await dropOrFindTicket(admission, record, why);
    if (ticket !== null) tickets.set(ticket, why);
  }
  return tickets.size === 0 ? session : await cancelAll(admission, tickets);
}

/**
 * Saves the rebased copy of a waiting submission, with the same options. It is delivered before the candidate. The old
 * ticket cannot stay instead: later commits that edit its lines would conflict with it.
 */
async function saveCopy(
  { context: { signal, stateDirectory }, place, outbox }: Admission,
  old: SubmissionRecord,
  copy: Oid,
): Promise<void> {
  const options = { clock: systemClock, me: old.submitter, submissions: outbox!, signal };
  const { record } = await save({ ...old, candidate: copy }, place, options);
  outbox!.setReported(record, true);
  const [task] = readTasks(stateDirectory, place, old.candidate);
  if (task) recordTask(stateDirectory, record, { keys: [copy, ...task.keys], continues: [task] });
}

/** Drops a submission that has no ticket. Otherwise returns its ticket, unless the queue has lost that. */
async function dropOrFindTicket(
  { context, outbox, session, warn }: Admission,
  record: SubmissionRecord,
  why: string,
): Promise<number | null> {
  const { signal } = context;
  const commit = record.candidate.slice(0, 12);
  if (await withdraw(session?.queue ?? null, record, { submissions: outbox!, signal })) {
    warn(`dropped ${commit} from the outbox, because ${why}`);
    return null;
  }
  let { ticket } = record;
  if (session !== null) {
    const { queue } = session;
    const now = await readSnapshot(queue, signal);
    if (ticket !== null) return await ticketOf(queue, now.queue, record, ticket, signal) && ticket;
    const found = await findSubmission(queue, now, record.submission, record.since ?? null, signal);
    ticket = found && numberOf(found);
  }
  if (ticket === null) {
    warn(
      `this commit replaces ${commit}, which may be on its way to the origin and can still land. ` +
        `To withdraw it, run ${dropCommand(context, record)}`,
    );
  }
  return ticket;
}

/** @param tickets maps each ticket to the reason for cancelling it */
async function cancelAll(
  { context, session, warn }: Admission,
  tickets: ReadonlyMap<number, string>,
): Promise<LandingSession | null> {
  if (session === null) {
    for (const ticket of tickets.keys()) {
      warn(
        `this commit replaces ticket ${ticket}, which can still land. ` +
          `The delivery of this commit cancels it, as does ${spell("cancel", ticket)}`,
      );
    }
    return null;
  }
  const { cancelIn } = await import("./cancel.ts");
  const { dependentsOfCancelled } = await import("./dependents.ts");
  const cancelled: number[] = [];
  for (const [ticket, why] of tickets) {
    const outcome = await cancelIn(context, session, ticket);
    if (outcome === "cancelled") {
      cancelled.push(ticket);
      warn(`cancelled ticket ${ticket}, because ${why}`);
    } else if (outcome === "on-branch" || outcome.message.landed) {
      warn(
        `this commit replaces ticket ${ticket}, but that has already landed. Its changes stay on the branch. ` +
          `To undo any of them, run ${spell("sync")} and submit a new commit.`,
      );
    }
    session = { ...session, snapshot: await readSnapshot(session.queue, context.signal) };
  }
  for (const ticket of cancelled) {
    (await dependentsOfCancelled(context, session, ticket)).forEach(warn);
  }
  return session;
}
