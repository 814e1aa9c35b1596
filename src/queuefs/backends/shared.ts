/** Errors and checks that all backends share, so that they behave alike. */
import { realpathSync } from "node:fs";
import { AgentqError } from "../../errors.ts";
import type { QueueBackend, Receipt, Settlement } from "../contract.ts";
import { quoted } from "../names.ts";

/** How many due messages a dequeue moves to the queue beyond those it asks for. This bounds its time under the lock. */
export const PROMOTION_BATCH = 1000;

/** When a message with this delay is due, or null if it is not delayed. */
export function dueAfter(delayMs: number | undefined, now: number): number | null {
  return delayMs ? now + Math.ceil(delayMs) : null;
}

/** Resolves a path for use in a backend's identity. Returns the path unchanged if it cannot be resolved. */
export function realPlace(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}

export function noQueue(name: string): AgentqError {
  return new AgentqError("queue-not-found", `there is no queue ${quoted(name)}`, {
    details: { queue: name },
  });
}

export function noDeadLetter(queue: string, failedId: string): AgentqError {
  return new AgentqError(
    "message-not-found",
    `${quoted(queue)} has no dead letter ${quoted(failedId)}`,
  );
}

export function unreadable(queue: string, failedId: string): AgentqError {
  return new AgentqError(
    "payload-unreadable",
    `the dead letter ${quoted(failedId)} of ${quoted(queue)} has no readable payload to retry`,
    { hint: "Inspect it with `agentq queue failed show`, then prune it." },
  );
}

/**
 * The error for retrying a dead letter whose id is in use. The retry would replace a pending message. It would also
 * count as newer than a message in processing, which would be dropped as superseded if it were given back.
 */
export function idInUse(
  queue: string,
  failedId: string,
  state: "pending" | "processing",
): AgentqError {
  const where = state === "pending"
    ? `pending in ${quoted(queue)}, or is being retried by this call`
    : `being processed in ${quoted(queue)}`;
  return new AgentqError(
    "already-exists",
    `the dead letter ${quoted(failedId)} can't be retried: a message with the same id is ` +
      `${where}`,
    {
      hint: state === "pending"
        ? "Retry one dead letter per id and wait until it has been processed, or prune the " +
          "dead letter."
        : "Retry it when that message has been acked or has failed, or prune the dead letter.",
      details: { queue, failedId, state },
    },
  );
}

/** Throws `stale-delivery` when a settlement did nothing, naming every such message. */
export function refuseStale(
  queue: string,
  receipts: readonly Receipt[],
  settlements: readonly Settlement[],
): void {
  const stale = receipts.filter((_, i) => settlements[i] === "stale").map(({ id }) => id);
  if (stale.length === 0) return;
  const done = receipts.filter((_, i) => settlements[i] !== "stale").map(({ id }) => id);
  throw new AgentqError(
    "stale-delivery",
    `${stale.map(quoted).join(", ")} in ${quoted(queue)}: not being processed under that ` +
      "lease",
    { details: { queue, stale, done } },
  );
}

/** Acks the current deliveries, then throws `stale-delivery` if any receipt was stale. */
export async function ackOrThrow(
  backend: QueueBackend,
  queue: string,
  receipts: readonly Receipt[],
): Promise<void> {
  refuseStale(queue, receipts, await backend.ack(queue, receipts));
}
