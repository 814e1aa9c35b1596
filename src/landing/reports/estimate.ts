/** Estimates when the waiting tickets will land. A ticket that is not expected to land gets no estimate. */
import type { Ticket } from "../chain/messages.ts";
import type { Stage } from "../train/states.ts";
import { roundsFor } from "./activity.ts";
import type { StatusDocument } from "./schemas.ts";

export interface StagedTicket {
  readonly message: Ticket;
  readonly stage: Stage;
}

export interface Pace {
  /** The typical length of a run in milliseconds, if it is known. */
  readonly duration: number | null;
  readonly batch: number;
  readonly runs: readonly { readonly first: number; readonly last: number }[];
  /** The tip, if a direct push made it. No lander may have tried the older tickets on it yet. */
  readonly pushedTip: string | null;
}

const DOOMED: readonly Stage[] = ["suspect", "failed", "cancelled", "refused"];

/**
 * The wait of each ticket that is expected to land, counted from the start of the runs in progress.
 * @param tickets from the front of the queue on
 */
export function estimateWaits(
  tickets: readonly StagedTicket[],
  { duration, batch, runs, pushedTip }: Pace,
): Map<number, number> {
  if (duration === null) return new Map();
  const doomed = new Set<number>();
  for (const { message: { ticket, agentq }, stage } of tickets) {
    const isBlocked = agentq?.after?.some((below) =>
      doomed.has(below.ticket) && !agentq.includes?.includes(below.commit)
    );
    if (isBlocked || DOOMED.includes(stage)) doomed.add(ticket);
  }
  const hopeful = tickets.filter(({ message, stage }) =>
    !doomed.has(message.ticket) && stage !== "landed"
  );
  const isUrgent = ({ message }: StagedTicket): boolean => message.agentq?.urgent === true;
  const order = [...hopeful.filter(isUrgent), ...hopeful.filter((one) => !isUrgent(one))];
  const isCovered = ({ message: { ticket } }: StagedTicket): boolean =>
    runs.some(({ first, last }) => first <= ticket && ticket <= last);
  const covered = order.findLastIndex(isCovered) + 1;
  const waits = new Map<number, number>();
  for (const [ahead, { message, stage }] of order.entries()) {
    const mayConflict = stage === "waiting" && pushedTip !== null &&
      message.agentq?.tip !== pushedTip;
    if (stage !== "blocked" && !mayConflict) {
      waits.set(message.ticket, duration * roundsFor(ahead, covered, batch));
    }
  }
  return waits;
}

/** What is left of an estimated wait. A run that takes longer than usual shortens it no further. */
export function timeLeft(
  { runs, typicalDurationMs }: StatusDocument,
  waitMs: number,
  now: number,
): number {
  const live = runs.filter(({ expiresAt }) => now <= (expiresAt ?? Infinity));
  const elapsed = Math.max(0, ...live.map(({ startedAt }) => now - startedAt));
  return waitMs - Math.min(typicalDurationMs ?? 0, elapsed);
}
