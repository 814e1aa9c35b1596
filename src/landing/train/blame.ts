/**
 * Decides who is at fault when a run failed and all tickets in it but the last have passed.
 *
 *     the ticket's own check failed ───────────────────────────────────▶ the ticket
 *     a required check failed, and the base is known to pass it:
 *         on the submitter's machine, which has passed it before ──────▶ the ticket
 *         on two machines, or on one that has passed it since ─────────▶ the ticket
 *     otherwise the ticket is a suspect, and that machine runs the check on the base, as a control:
 *         it passes ───────────────────────────────────────────────────▶ the ticket
 *         it fails with caches of earlier runs ────────────────────────▶ once more without them
 *         it fails, and the base passed elsewhere or a program is missing ▶ that machine is unfit
 *         it fails, and the base never passed ─────────────────────────▶ the branch
 */
import type { Check } from "../runs/types.ts";
import type { Car } from "./cars.ts";
import {
  type Fact,
  hasFailed,
  hasPassed,
  HOST,
  isRunning,
  isSingle,
  lacksProgram,
} from "./facts.ts";

export interface Failure {
  readonly failure: Fact;
  readonly check: Check;
}

/** The conclusion from one machine's newest failure. `cache` means that its caches caused the failure. */
export interface Finding extends Failure {
  readonly on: "ticket" | "branch" | "suspect" | "machine" | "cache";
  readonly basePasses: boolean;
}

export interface Evidence {
  /** The runs that end with the car, and its control runs. */
  readonly own: readonly Fact[];
  /** Every known run. */
  readonly all: readonly Fact[];
  /** Whether the commit that the car was merged onto is known to pass the check. */
  basePasses(check: Check): boolean;
}

/** One finding for each machine on which the car failed. */
export function blame(car: Car, evidence: Evidence): Finding[] {
  const newest = new Map(failuresOf(car, evidence.own).map((one) => [one.failure.machine, one]));
  const findings = [...newest.values()].map((one) => ({
    ...one,
    on: judge(car, one, evidence),
    basePasses: evidence.basePasses(one.check),
  }));
  // Two machines may well lack the same program.
  const witnesses = findings.filter(({ on, failure, basePasses }) =>
    on === "suspect" && basePasses &&
    (!lacksProgram(failure) || failure.verdict!.passedBefore)
  );
  const siteOf = ({ failure }: Failure) => failure.site ?? failure.machine;
  const isConfirmed = (one: Finding) =>
    witnesses.includes(one) &&
    witnesses.some((other) => other.check.id === one.check.id && siteOf(other) !== siteOf(one));
  return findings.map((one) => isConfirmed(one) ? { ...one, on: "ticket" } : one);
}

function judge(car: Car, found: Failure, evidence: Evidence): Finding["on"] {
  const { failure, check } = found;
  if (check.id === HOST) return evidence.basePasses(check) ? "ticket" : "branch";
  if (check.by !== "branch" || car.base === null) {
    return lacksProgram(failure) ? "machine" : "ticket";
  }
  const { bySubmitter, passedBefore, usedCache } = failure.verdict!;
  const controls = evidence.own.filter((fact) =>
    fact.subject.control && fact.subject.checks.includes(check.id) && !isRunning(fact)
  );
  const basePasses = evidence.basePasses(check) || controls.some(hasPassed);
  const since = runsSince(found, evidence.all);
  const [first, second] = since.filter((fact) => controls.includes(fact));
  const control = second ?? first;
  if (control === undefined) {
    const isHealthy = bySubmitter && passedBefore ||
      since.some((fact) => hasPassed(fact) && !fact.verdict!.reused);
    return basePasses && isHealthy ? "ticket" : "suspect";
  }
  if (hasPassed(control)) return second && usedCache ? "cache" : "ticket";
  if (!second && control.verdict!.usedCache) return "suspect";
  return basePasses || lacksProgram(control) ? "machine" : "branch";
}

/** The runs of the same check that the machine began after its failure, oldest first. */
export function runsSince({ failure, check }: Failure, facts: readonly Fact[]): Fact[] {
  return facts.filter((fact) =>
    fact !== failure && fact.machine === failure.machine &&
    fact.subject.checks.includes(check.id) &&
    fact.startedAt >= (fact.subject.control ? failure.startedAt : failure.at)
  ).sort((a, b) => a.startedAt - b.startedAt);
}

/** The runs that ended with `car` and failed one of its checks, oldest first. */
export function failuresOf(car: Car, facts: readonly Fact[]): Failure[] {
  return facts.flatMap((failure) => {
    const { control, last } = failure.subject;
    if (control || last !== car.number || !hasFailed(failure)) return [];
    // The program may have been installed since, and finding that out is quick.
    if (lacksProgram(failure) && !isSingle(failure)) return [];
    const check = car.checks.find(({ id }) => id === failure.verdict!.failed!.check);
    return check ? [{ failure, check }] : [];
  }).sort((a, b) => a.failure.startedAt - b.failure.startedAt);
}
