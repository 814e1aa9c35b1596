/** Renews the leases of a worker's messages, and aborts the jobs whose messages are no longer its own. */
import { AgentqError, isAgentqError } from "../../errors.ts";
import { isWithin, systemClock } from "../clock.ts";
import type { Delivery, QueueBackend } from "../contract.ts";
import { type Held, receiptOf } from "./handle.ts";
import type { ServedQueue } from "./step.ts";

/** Whether a handler's signal was aborted because its message was cancelled, and not by a lost lease or a shutdown. */
export function wasCancelled({ reason }: AbortSignal): boolean {
  return isAgentqError(reason, "stale-delivery") && reason.details?.cancelled === true;
}

/** Renews some of the leases that `served` holds, in one call. */
export async function renewLeases(
  backend: QueueBackend,
  { name, jobs, endings }: ServedQueue,
  all: readonly Held[],
  leaseMs: number,
): Promise<void> {
  const askedAt = systemClock();
  const receipts = all.map(({ delivery }) => receiptOf(delivery));
  const outcomes = await backend.renew(name, receipts, leaseMs).catch((error) => {
    const isLocked = isAgentqError(error, "store-locked") ||
      backend.kind === "sqlite" && isAgentqError(error, "backend-busy");
    if (isLocked) { for (const one of all) one.lockedOutAt = systemClock(); }
    throw error;
  });
  const lost = all.filter((one, i) => {
    const { lease } = one.delivery;
    if (outcomes[i] !== "stale") one.grantedAt = askedAt;
    // The lease is not lost if this worker has settled the delivery in the meantime.
    return outcomes[i] === "stale" && jobs.held.get(lease) === one && !endings.isWaiting(lease);
  });
  // After a lease has run out, another worker may have finished the message, which looks the same as a cancel.
  const early = lost.filter(({ grantedAt }) => isWithin(leaseMs, grantedAt));
  const removed = await findRemoved(backend, name, early.map(({ delivery }) => delivery));
  for (const one of lost) {
    const { id } = one.delivery;
    const cancelled = removed.includes(one.delivery);
    const message = cancelled ? `${id} was cancelled` : `this worker lost its lease on ${id}`;
    one.lost = true;
    one.abort.abort(new AgentqError("stale-delivery", message, { details: { id, cancelled } }));
  }
}

/** Returns the deliveries whose messages have left the queue, or none if that cannot be read. */
async function findRemoved(
  backend: QueueBackend,
  queue: string,
  deliveries: readonly Delivery[],
): Promise<Delivery[]> {
  if (deliveries.length === 0) return [];
  try {
    const kept = [...await backend.messages(queue), ...await backend.failed.list(queue)];
    return deliveries.filter(({ id, token }) =>
      !kept.some((message) => message.id === id && message.token === token)
    );
  } catch {
    return [];
  }
}
