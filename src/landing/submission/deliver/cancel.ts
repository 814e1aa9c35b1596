/** Cancels a ticket, for `cancel` and for a submission that replaces it. */
import { systemClock } from "../../../platform/clock.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, outboxOrNull, placeOfQueue, worktreeOf } from "../../call/session.ts";
import type { ResultEntry } from "../../chain/chain.ts";
import { isOnBranch, requestCancel } from "../../lease/operator.ts";
import { isSame } from "../../outbox/matching.ts";
import { participantId } from "../../submit/participant.ts";
import { stopRuns } from "../conclude/results.ts";
import { tasksOf } from "../../call/tasks.ts";
import { updateTicket } from "../../tasks/events.ts";
import { findTasks, isInQueue } from "../../tasks/task.ts";

/**
 * Cancels a ticket and stops its checks on this machine.
 * @returns its result if it has one; `on-branch` if it has landed without a result so far, or the host is landing it
 */
export async function cancelIn(
  context: Context,
  session: LandingSession,
  ticket: number,
): Promise<"cancelled" | "on-branch" | ResultEntry> {
  const { signal } = context;
  const { queue, snapshot } = session;
  if (await isOnBranch(queue, snapshot, ticket, signal)) return "on-branch";
  const options = { clock: systemClock, by: participantId(), signal };
  const result = await requestCancel(queue, snapshot, ticket, options);
  if (result === "announced") return "on-branch";
  await stopRuns(
    context,
    session,
    ({ first, last }) =>
      last < snapshot.next || (result === "cancelled" && first <= ticket && ticket <= last),
  );
  if (result === "cancelled") {
    // The user knows of the cancellation. Mark it as reported, so that the next submit queues a new ticket.
    const outbox = await outboxOrNull(context);
    const place = placeOfQueue(context, queue);
    for (const record of await outbox?.list().catch(() => []) ?? []) {
      if (record.ticket !== ticket || !isSame(record, place)) continue;
      outbox!.setReported(record, true);
    }
    if (context.repositoryOrNull() !== null) {
      const store = tasksOf(context);
      const { worktree = null } = worktreeOf(context);
      for (const task of findTasks(store.list(), ticket).filter((one) => isInQueue(one, place))) {
        // The agent of another worktree has yet to be told.
        const seen = task.worktree === worktree && { seen: true };
        await updateTicket(store, task, { ticket }, { reason: result, ...seen });
      }
    }
  }
  return result;
}
