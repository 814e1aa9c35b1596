/**
 * Counts how often the branch moves while one ticket is checked. Once in a while that is a push that
 * bypassed the queue. If it happens every time, a check pushes to the branch, or pushes arrive faster
 * than checks finish, and the tickets behind would wait for ever.
 */
import { AgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";

/** A ticket fails after this many moves, but only after `MOVES_FOR_MS`, so that a burst of pushes can end. */
export const MAX_MOVES = 16;
export const MOVES_FOR_MS = 600_000;

export interface BaseMoves {
  readonly ticket: Oid;
  readonly times: number;
  /** The monotonic time of the first move. */
  readonly since: number;
}

export function countMove(before: BaseMoves | null, ticket: Oid, now: number): BaseMoves {
  return before?.ticket === ticket
    ? { ...before, times: before.times + 1 }
    : { ticket, times: 1, since: now };
}

export function movedTooOften({ times, since }: BaseMoves, now: number): AgentqError | null {
  if (times < MAX_MOVES || now - since < MOVES_FOR_MS) return null;
  return new AgentqError("overtaken", `the branch moved ${times} times while the checks ran`);
}

export function describeMove({ times }: BaseMoves): string {
  const moved = "the branch moved while it was checked";
  return times < 3
    ? `${moved}; checking it again on the new tip`
    : `${moved}, ${times} times so far. A check may be pushing to the branch, or someone is bypassing the queue.`;
}
