/**
 * On one machine, a ticket that arrives just after a run has begun would wait for two runs. So that run starts again
 * with the new tickets, if they gain more than its own lose.
 */
import { newestResult } from "../chain/early.ts";
import type { Snapshot } from "../chain/snapshot.ts";
import type { LocalRun } from "../runs/types.ts";
import type { Plan } from "./plan.ts";
import { kindOf } from "./run-kind.ts";
import type { Train } from "./train.ts";

/** Only this share of the gain is counted, because a larger batch fails more often. */
const DISCOUNT = 0.6;
/** No run restarts once the first ticket has been at the front for this share of a run. */
const MAX_DELAY = 0.6;

interface Situation {
  readonly now: number;
  readonly snapshot: Snapshot;
  readonly train: Train;
  readonly runs: readonly LocalRun[];
  /** How long a run is expected to take, or 0 if that is unknown. */
  readonly runMs: number;
}

export function runToRestart(
  { now, snapshot, train, runs, runMs }: Situation,
  planOf: (train: Train) => Plan,
): LocalRun | null {
  const run = runs.find(({ id }) => id === train.facts[0]?.id);
  if (!run?.mayRestart || train.facts.length > 1 || kindOf(run) !== "ordinary") return null;

  const [joined] = planOf({ ...train, facts: [] }).wanted;
  if (joined === undefined || joined.cars.some(({ left }) => left !== null)) return null;
  const { cars } = joined;
  const newcomers = cars.filter(({ number }) => number > run.subject.last).length;
  const atFrontSince = Math.max(
    cars[0]!.ticket.message.agentq?.submittedAt ?? 0,
    newestResult(snapshot)?.message.agentq?.endedAt ?? 0,
  );
  // A submitter's clock may be ahead, which must not allow restarts for ever.
  if (newcomers === 0 || Math.abs(now - atFrontSince) > runMs * MAX_DELAY) return null;
  return now - run.startedAt < runMs * DISCOUNT * newcomers / cars.length ? run : null;
}
