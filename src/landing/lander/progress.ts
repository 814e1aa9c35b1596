/** Describes what a waiter or lander is waiting for. */
import type { Snapshot } from "../chain/snapshot.ts";
import type { RunSubject } from "../runs/types.ts";
import type { Turn } from "./view.ts";
import { kindOf, type RunKind } from "../train/run-kind.ts";
import { labelOf, slotNotice } from "../runs/labels.ts";

const isCancelled = ({ lock }: Snapshot, ticket: number | null): boolean =>
  ticket !== null && lock?.message.agentq?.cancelled.includes(ticket) === true;

export function describeTurn(turn: Turn, snapshot: Snapshot, ticket: number | null): string | null {
  if (isCancelled(snapshot, ticket)) {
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

/** A turn in the words of `status`. Undefined if those of {@link describeTurn} will do. */
export function shownTurn(
  turn: Turn,
  snapshot: Snapshot,
  ticket: number | null,
): string | undefined {
  if (isCancelled(snapshot, ticket)) return undefined;
  if (turn.why === "running") return shownRun(turn.subject);
  if (turn.why !== "not-now") return undefined;
  let place = `${snapshot.unacked} queued`;
  if (ticket !== null) place = ticket > snapshot.next ? `${ticket - snapshot.next} ahead` : "next";
  const { wait, slotHolders, because } = turn;
  if (wait?.waitReason === "slot") return `${place}; ${slotNotice(slotHolders)}`;
  const isChecked = wait?.stage === "running" || wait?.stage === "suspect";
  return `${place}; ${isChecked ? `checking, waiting for ${wait.waitsFor}` : because}`;
}

const activities = (verb: string, noun: string): Readonly<Record<RunKind, string>> => ({
  "ordinary": verb,
  "warm retry": `${verb} again`,
  "fresh retry": `${verb} again, without caches`,
  "screening": `${verb} it alone first, because the queue is crowded`,
  "probe": "probing the failed tests",
  "control": `a required check failed; running it without the ${noun}`,
  "tip control": "a required check failed; running it on the branch alone",
});

export function describeRun(subject: RunSubject): string {
  const { first, last } = subject;
  return `${labelOf({ first, last })}: ${activities("verifying", "ticket")[kindOf({ subject })]}`;
}

export const shownRun = (subject: RunSubject): string =>
  `${labelOf({ ...subject, control: false })}: ${
    activities("checking", subject.tasks ? "task" : "ticket")[kindOf({ subject })]
  }`;
