/** Finds out what the machines were doing while tasks waited for their passing check. */
import { validTime } from "../history.ts";
import { type Attempt, sum } from "./attempt.ts";
import type { Waited } from "./schema.ts";

export interface Period {
  readonly from: number;
  readonly to: number;
}

export function explainWaits(waits: readonly Period[], attempts: readonly Attempt[]): Waited {
  const passes = attempts.filter(({ hasLanded }) => hasLanded).flatMap(decidingRun);
  const runs = [...attempts.flatMap(decidingRun), ...attempts.flatMap(otherRuns)];
  return {
    behindPasses: overlap(waits, passes),
    withoutRun: sum(waits.map(({ from, to }) => to - from)) - overlap(waits, runs),
  };
}

const decidingRun = ({ run, startedAt }: Attempt): Period[] =>
  run && startedAt !== null ? [{ from: startedAt, to: startedAt + run.ms }] : [];

const otherRuns = ({ otherRuns = [], probes }: Attempt): Period[] =>
  [...otherRuns, ...probes].flatMap(({ startedAt: from, endedAt: to }) =>
    validTime(from) && validTime(to) && from < to ? { from, to } : []
  );

/** The time in which at least one run was in progress, summed over the waits. */
export function overlap(waits: readonly Period[], runs: readonly Period[]): number {
  const edgesOf = (periods: readonly Period[], kind: "waits" | "runs") =>
    periods.flatMap(({ from, to }) => [{ at: from, kind, step: 1 }, { at: to, kind, step: -1 }]);
  const edges = [...edgesOf(waits, "waits"), ...edgesOf(runs, "runs")].sort((a, b) => a.at - b.at);
  const open = { waits: 0, runs: 0 };
  let [total, reached] = [0, 0];
  for (const { at, kind, step } of edges) {
    if (open.runs > 0) total += open.waits * (at - reached);
    open[kind] += step;
    reached = at;
  }
  return total;
}
