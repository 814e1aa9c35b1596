/** Renews the leases of a worker's messages, and aborts the jobs whose messages are no longer its own. */
import { AgentqError, isAgentqError } from "../../errors.ts";
import { isWithin, type LeaseTime, systemClock } from "../clock.ts";
import type { Delivery, QueueBackend } from "../contract.ts";
import { type Held, receiptOf } from "./handle.ts";
import type { ServedQueue } from "./step.ts";

/** Whether a handler's signal was aborted because its message was cancelled, and not by a lost lease or a shutdown. */
export function wasCancelled({ reason }: AbortSignal): boolean {
  return isAgentqError(reason, "stale-delivery") && reason.details?.cancelled === true;
}

/** A lease must outlast the request that got it, a pause, and the next request, which may wait behind another. */
const REQUESTS_PER_LEASE = 4;
/** An answer that takes much longer shows an outage, which must not keep a dead worker's job from the others. */
const MAX_GROWN_MS = 30_000;

/** Lengthens a lease that is too short for a backend with slow calls. The latest one began at `askedAt`. */
export function neededLeaseMs(backend: QueueBackend, leaseMs: number, askedAt: LeaseTime): number {
  if (!backend.pace) return leaseMs;
  const tookMs = Math.ceil(systemClock().boot - askedAt.boot);
  return Math.max(leaseMs, Math.min(REQUESTS_PER_LEASE * tookMs, MAX_GROWN_MS));
}

/** Renews some of the leases that `served` holds, in one call. */
export async function renewLeases(
  backend: QueueBackend,
  { name, jobs, endings }: ServedQueue,
  all: readonly Held[],
): Promise<void> {
  const leaseMs = all.reduce((longest, { wantedMs }) => Math.max(longest, wantedMs), 0);
  for (const one of all) one.wantedMs = leaseMs;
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
    if (outcomes[i] !== "stale") {
      one.grantedAt = askedAt;
      one.grantedMs = leaseMs;
      one.wantedMs = neededLeaseMs(backend, one.wantedMs, askedAt);
    }
    // The lease is not lost if this worker has settled the delivery in the meantime.
    return outcomes[i] === "stale" && jobs.held.get(lease) === one && !endings.isWaiting(lease);
  });
  // After a lease has run out, another worker may have finished the message, which looks the same as a cancel.
  const early = lost.filter(({ grantedAt, grantedMs }) => isWithin(grantedMs, grantedAt));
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
    const messages = await backend.messages(queue);
    const letters = await backend.failed.list(queue);
    return deliveries.filter(({ id, token, attempts }) => {
      // A cancel may leave a dead letter. One with further attempts comes from a later delivery.
      const kept = [...messages, ...letters.filter((letter) => letter.attempts > attempts + 1)];
      return !kept.some((message) => message.id === id && message.token === token);
    });
  } catch {
    return [];
  }
}
