/** Decides whether the agent's work may be submitted. The first row that applies stops it. */
import type { Stop } from "./events.ts";
import { NO_CHANGE, NOT_NEEDED } from "./letters.ts";

export type Objection = Omit<Stop, "command">;

export interface Findings {
  readonly hasTask: boolean;
  /** The agent has made a ticket itself in this round. */
  readonly isSubmitted: boolean;
  /** The clone has no edits, and HEAD is where the round began. */
  readonly isUntouched: boolean;
  /** The clone has edits, or commits that the branch lacks. */
  readonly hasWork: boolean;
  /** Why the agent has found no change needed. */
  readonly notNeeded: string | null;
  /** The places that have work outside HEAD. */
  readonly strays: readonly string[];
  /** Names the files that `scrub` has taken out of the commits, and that are still there. It is empty without any. */
  readonly kept: string;
}

export const UNCHANGED: Objection = { kind: "unchanged", reason: NO_CHANGE };

const STOPS: readonly {
  readonly kind: Stop["kind"];
  applies(found: Findings): boolean;
  reason(found: Findings): string;
}[] = [
  {
    kind: "strays",
    applies: ({ isSubmitted, strays }) => !isSubmitted && strays.length > 0,
    reason: ({ strays }) =>
      `nothing was submitted, because the agent left work in ${strays.join(", ")}`,
  },
  {
    kind: "question",
    applies: ({ isSubmitted, kept }) => !isSubmitted && kept !== "",
    reason: ({ kept }) =>
      `the agent has kept ${kept}, which the guard refuses. A submit would leave that out`,
  },
  {
    kind: "unchanged",
    applies: ({ hasTask, isUntouched }) => !hasTask && isUntouched,
    reason: () => NO_CHANGE,
  },
  {
    kind: "question",
    applies: ({ hasTask, notNeeded, hasWork }) => !hasTask && notNeeded !== null && hasWork,
    reason: ({ notNeeded }) => `it has changed files, although ${NOT_NEEDED}: ${notNeeded}`,
  },
];

export function stopBeforeSubmit(found: Findings): Objection | null {
  const stop = STOPS.find(({ applies }) => applies(found));
  return stop ? { kind: stop.kind, reason: stop.reason(found) } : null;
}
