/** Describes what a waiter or lander is waiting for. */
import type { Snapshot } from "../chain/snapshot.ts";
import type { RunSubject } from "../runs/types.ts";
import type { Turn } from "./view.ts";
import { kindOf, type RunKind } from "../train/run-kind.ts";

export function describeTurn(turn: Turn, snapshot: Snapshot, ticket: number | null): string | null {
  if (ticket !== null && snapshot.lock?.message.agentq?.cancelled.includes(ticket)) {
    return `ticket ${ticket} is cancelled; the result is recorded when it reaches the front of the queue`;
  }
  const ahead = ticket === null ? snapshot.unacked : ticket - snapshot.next;
  const waiting = ticket === null
    ? `${ahead} queued`
    : `ticket ${ticket}: ${ahead > 0 ? `${ahead} ahead` : "next"}`;
  switch (turn.why) {
    case "paused":
      return `${waiting}; landing is paused by ${turn.by}${turn.reason ? `: ${turn.reason}` : ""}`;
    case "not-now":
      return `${waiting}; ${turn.because}`;
    case "running":
      return describeRun(turn.subject);
    case "left":
      return `ticket ${turn.ticket} is left to another lander: ${turn.because}`;
    case "failed": {
      const error = turn.error as Error;
      return `ticket ${turn.ticket}: its checks could not be run here (${error?.message}); ` +
        `waiting briefly so that another lander can try`;
    }
    case "lost":
      return `stopped landing: ${turn.because}`;
    default:
      return null;
  }
}

const ACTIVITIES: Readonly<Record<RunKind, string>> = {
  "ordinary": "verifying",
  "warm retry": "verifying again",
  "fresh retry": "verifying again, without caches",
  "screening": "verifying it alone first, because the queue is crowded",
  "control": "a required check failed; running it without the ticket",
  "tip control": "a required check failed; running it on the branch alone",
};

export function describeRun(subject: RunSubject): string {
  const { first, last } = subject;
  const tickets = first === last ? `ticket ${last}` : `tickets ${first} to ${last}`;
  return `${tickets}: ${ACTIVITIES[kindOf({ subject })]}`;
}
