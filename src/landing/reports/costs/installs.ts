/** Counts the runs that began with `setup`, passing or not, and how much of the tickets' wait those installs cover. */
import { validTime } from "../history.ts";
import { type Attempt, sum } from "./attempt.ts";
import type { Costs } from "./schema.ts";
import { overlap, type Period } from "./waits.ts";

export function installs(attempts: readonly Attempt[]): Costs["installs"] {
  // Several tickets may share the run that decided them.
  const deciding = new Map(
    attempts.flatMap(({ run, startedAt }) =>
      run ? [[run.id, { startedAt, setupMs: run.setupMs }] as const] : []
    ),
  );
  const others = attempts.flatMap(({ otherRuns = [], probes }) => [...otherRuns, ...probes]);
  const periods = [...deciding.values(), ...others].flatMap(({ startedAt, setupMs }) =>
    startedAt === null || setupMs === undefined ? [] : period(startedAt, startedAt + setupMs)
  );
  if (periods.length === 0) return undefined;
  const waits = attempts.flatMap(({ submittedAt, endedAt }) =>
    submittedAt === null || endedAt === null ? [] : period(submittedAt, endedAt)
  );
  return {
    count: periods.length,
    ms: lengthOf(periods),
    waitMs: overlap(waits, periods),
    totalWaitMs: lengthOf(waits),
  };
}

const period = (from: number, to: number): Period[] =>
  validTime(from) && validTime(to) && from <= to ? [{ from, to }] : [];

const lengthOf = (periods: readonly Period[]): number =>
  sum(periods.map(({ from, to }) => to - from));
