/**
 * Describes a lander's steps, for the library, a result's `report` and the commands that follow the whole queue.
 * A caller that waits for its own tasks reads train/progress-text.ts instead.
 */
import type { Snapshot } from "../../queue/chain/snapshot.ts";
import type { RunSubject } from "../../checks/runs/types.ts";
import type { Turn } from "./view.ts";
import { kindOf, type RunKind } from "../train/run-kind.ts";
import { labelOf, slotNotice } from "../../checks/runs/labels.ts";
import { describeProcess } from "../../queue/chain/process-name.ts";

const isCancelled = ({ lock }: Snapshot, ticket: number | null): boolean =>
  ticket !== null && lock?.message.agentq?.cancelled.includes(ticket) === true;

/** How many tickets below `end` have no result. */
const waitingBefore = ({ next, early = [] }: Snapshot, end: number): number =>
  end - next - early.filter(({ message: { ticket } }) => next <= ticket && ticket < end).length;

export function describeTurn(turn: Turn, snapshot: Snapshot, ticket: number | null): string | null {
  if (isCancelled(snapshot, ticket)) {
    return `ticket ${ticket} will not land; the result is recorded when it reaches the front of the queue`;
  }
  const ahead = waitingBefore(snapshot, ticket ?? snapshot.next + snapshot.unacked);
  const waiting = ticket === null
    ? `${ahead} queued`
    : `ticket ${ticket}: ${ahead > 0 ? `${ahead} ahead` : "next"}`;
  switch (turn.why) {
    case "paused":
      return `${waiting}; ${describeObstacle(turn)}`;
    case "not-now":
      return `${waiting}; ${turn.because}`;
    case "running":
      return describeRun(turn.subject);
    case "lost":
      return `stopped landing: ${turn.because}`;
    default:
      return describeObstacle(turn);
  }
}

/** What keeps this process from landing any ticket. Null if the train says what each one waits for. */
export function describeObstacle(turn: Turn): string | null {
  switch (turn.why) {
    case "paused":
      return `landing is paused by ${describeProcess(turn.by)}${
        turn.reason ? `: ${turn.reason}` : ""
      }`;
    case "not-now":
      return turn.wait ? null : turn.because;
    case "left":
      return `ticket ${turn.ticket} is left to another lander: ${turn.because}`;
    case "failed": {
      const error = turn.error as Error;
      return `ticket ${turn.ticket}: its checks could not be run here (${error?.message}); ` +
        `waiting briefly so that another lander can try`;
    }
    default:
      return null;
  }
}

/** A turn as it concerns the whole queue. Undefined for a notice that every caller gets from {@link describeTurn}. */
export function shownTurn(
  turn: Turn,
  snapshot: Snapshot,
  ticket: number | null,
): string | undefined {
  if (isCancelled(snapshot, ticket) || turn.why === "lost") return undefined;
  if (turn.why === "running") return shownRun(turn.subject);
  if (turn.why === "not-now" && turn.wait?.waitReason === "slot") {
    return slotNotice(turn.slotHolders);
  }
  return describeTurn(turn, snapshot, null) ?? undefined;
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

const describeKind = (subject: RunSubject, verb: string, noun: string): string =>
  activities(verb, noun)[kindOf({ subject })];

export function describeRun(subject: RunSubject): string {
  const { first, last } = subject;
  return `${labelOf({ first, last })}: ${describeKind(subject, "verifying", "ticket")}`;
}

export const shownRun = (subject: RunSubject): string =>
  `${labelOf({ ...subject, control: false })}: ${
    describeKind(subject, "checking", subject.tasks ? "task" : "ticket")
  }`;
