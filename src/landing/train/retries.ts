/**
 * With `retries`, a ticket is refused only after its checks have failed that many more times.
 * A retry counts once its machine has shown that it is healthy. Otherwise one sick machine would confirm
 * every flaky failure of the others. A run of a bisection can count as a retry too (failed-batches.ts).
 */
import { type Failure, failuresOf, type Finding, runsSince } from "./blame.ts";
import type { Car } from "./cars.ts";
import { type Fact, hasPassed, HOST, isRetry } from "./facts.ts";
import { batchesFailedAlike } from "./failed-batches.ts";

export interface Retried {
  /** The findings, with `retry` in place of a blame that lacks its retries. */
  readonly findings: readonly Finding[];
  /** Another run is needed, whatever the examination of the machines shows. */
  readonly isRetryDue: boolean;
}

const blames = ({ on }: Finding): boolean => on === "ticket" || on === "branch";

export function withRetries(
  car: Car,
  findings: readonly Finding[],
  { own, all, retries }: { own: readonly Fact[]; all: readonly Fact[]; retries: number },
): Retried {
  const hosted = findings.find(({ check }) => check.id === HOST);
  if (hosted) {
    // The host counts its own retries.
    const isOpen = own.some((fact) => fact.machine === HOST && fact.mayPassYet);
    return { findings: isOpen ? [{ ...hosted, on: "retry" }] : findings, isRetryDue: false };
  }
  const isPending = findings.some((one) => blames(one) || one.on === "suspect");
  if (retries === 0 || !isPending) return { findings, isRetryDue: false };

  const failures = failuresOf(car, own);
  const failuresOn = (select: (finding: Finding) => boolean): Failure[] =>
    failures.filter(({ failure }) =>
      findings.some((one) => one.failure.machine === failure.machine && select(one))
    );
  const countBatches = (some: Failure[]): number =>
    new Set(some.flatMap(({ failure }) => batchesFailedAlike(car, failure, all))).size;
  const hasEnough = (counted: Failure[], confirming: Failure[]) =>
    counted.length + countBatches(counted) > retries &&
    confirming.filter(({ failure }) => isRetry(failure)).length + countBatches(confirming) >=
      retries;
  /** The machine has begun to show that it is healthy, and has not succeeded yet. */
  function isInDoubt(finding: Finding): boolean {
    const since = runsSince(finding, all);
    return since.length > 0 && !since.some(hasPassed);
  }

  const undoubted = failuresOn((one) => blames(one) || one.on === "suspect" && !isInDoubt(one));
  if (hasEnough(undoubted, failuresOn(blames))) return { findings, isRetryDue: false };
  const possible = failuresOn((one) => blames(one) || one.on === "suspect");
  return {
    findings: findings.map((one) => blames(one) ? { ...one, on: "retry" } : one),
    isRetryDue: !hasEnough(possible, possible),
  };
}
