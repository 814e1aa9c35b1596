/**
 * A ticket is judged only once those ahead of it have passed. Before that, a guess can set it aside, so that the cars
 * behind are built and checked without it.
 *
 *     it failed alone on the tip (screening.ts) ──────────────────────▶ set aside
 *     probes of the failed tests point to it (probes.ts) ─────────────▶ set aside
 *     a run on its base has outlived its failure (outlived.ts) ───────▶ set aside, once the failure is repeated
 *
 * A guess makes no finding. The ticket is still run in its place and judged by blame.ts, so a wrong guess costs only time.
 */
import { NO_TIP } from "../../queue/chain/messages.ts";
import { failuresOf } from "./blame.ts";
import type { Car } from "./cars.ts";
import { type Fact, hasFailed, hasPassed, siteOf } from "./facts.ts";
import { batchesBeyond } from "./inner-cars.ts";
import { areOutlived, hasOutlived } from "./outlived.ts";
import { afterCar, isOn, pointsToTicket, probedCheck } from "./probes.ts";
import { isControl, isScreening } from "./run-kind.ts";
import { failureAlone } from "./screening.ts";

export interface Guess {
  /** The run that points to the ticket. */
  readonly failure: Fact;
  /** The id of the check that failed. */
  readonly check: string;
  /** An `unrepeated` guess leaves the ticket in the train, and wants a second run. The others set it aside. */
  readonly basis: "screened" | "probed" | "narrowed" | "unrepeated";
}

export interface Clues {
  /** The runs that end with the car, and its control runs. */
  readonly own: readonly Fact[];
  /** The runs on the commit that the car was merged onto. */
  readonly onBase: readonly Fact[];
  /** Every known run. */
  readonly all: readonly Fact[];
}

export function guessFromScreening(car: Car, all: readonly Fact[]): Guess | undefined {
  const failure = failureAlone(car, all);
  return failure && { failure, check: failure.verdict!.failed!.check, basis: "screened" };
}

/** A whole run that ends with the ticket and passes outweighs the probes. So does a change of the cars ahead. */
export function guessFromProbes(
  car: Car,
  probes: readonly Fact[],
  all: readonly Fact[],
): Guess | undefined {
  const { number, merge } = car;
  // A sketch has no merges to compare.
  const isCurrent = (probe: Fact): boolean => merge.tree === NO_TIP || isOn(probe, afterCar(car));
  const failure = probes.find((probe) =>
    probe.subject.last === number && pointsToTicket(probe) && isCurrent(probe)
  );
  const isCleared = (fact: Fact): boolean =>
    fact.subject.last === number && hasPassed(fact) && !isControl(fact) && !isScreening(fact);
  return failure && !all.some(isCleared)
    ? { failure, check: probedCheck(failure), basis: "probed" }
    : undefined;
}

export function guessFromLengths(car: Car, { own, onBase, all }: Clues): Guess | undefined {
  const failures = failuresOf(car, own);
  if (!areOutlived(failures.map(({ failure }) => failure), onBase)) return undefined;
  const { failure, check } = failures.at(-1)!;
  const basis = isRepeated(car, own, all) ? "narrowed" : "unrepeated";
  return { failure, check: check.id, basis };
}

/** Whether a run of the car itself has outlived all its failures. It then returns to the train. */
export function hasRecovered(own: readonly Fact[]): boolean {
  const runs = own.filter((fact) => !isControl(fact));
  return areOutlived(runs.filter(hasFailed), runs);
}

/** Whether neither one flaky run nor one sick machine explains the failures of the runs that held the car. */
export function isRepeated(car: Car, own: readonly Fact[], all: readonly Fact[]): boolean {
  const ending = failuresOf(car, own).map(({ failure }) => failure);
  const failures = [...ending, ...batchesBeyond(car, all).filter(hasFailed)];
  const isHealthySince = (failure: Fact): boolean =>
    all.some((run) =>
      run.machine === failure.machine && run.at >= failure.at &&
      (hasOutlived(run, failure) || hasPassed(run) && isControl(run))
    );
  // Containers can share a port or a service, or lack the same registry.
  const independent = failures.filter(({ verdict }) =>
    !verdict!.hasPortError && !verdict!.isSetupFailure
  );
  return new Set(independent.map(siteOf)).size > 1 ||
    failures.length > 1 && failures.some(isHealthySince);
}
