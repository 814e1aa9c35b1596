/**
 * Bisection often runs a bad ticket several times. A failure that repeats the failure of a longer batch is a retry.
 *
 *     4 5 6 7   fails test A
 *     4 5       fails test A    the retry of ticket 5, once ticket 4 has passed
 *     4         passes
 *
 * The names must agree, because otherwise ticket 7 may be bad, and the second failure flaky. Quick failures have
 * no digest of their names (board.ts), because one short outage can explain a whole row of them.
 */
import type { Car, Span } from "./cars.ts";
import type { Fact } from "./facts.ts";

const shortTarget = ({ target }: Pick<Car, "target">): string => target.slice(0, 8);

/** Records the cars of a batch. Its range does not tell which tickets were left out, or what they were merged onto. */
export function withInnerCars(span: Span): Span {
  const inner = span.cars.slice(0, -1).map(shortTarget);
  return inner.length === 0 ? span : { ...span, subject: { ...span.subject, inner } };
}

/** The batches whose commits held `car` ahead of their last one. */
export const batchesBeyond = (car: Pick<Car, "target">, all: readonly Fact[]): Fact[] =>
  all.filter(({ subject }) => subject.inner?.includes(shortTarget(car)));

/** The batches that went beyond `car`, and failed in the same way as the run `failure`, which ends with it. */
export function batchesFailedAlike(car: Car, failure: Fact, all: readonly Fact[]): Fact[] {
  const { failed, failureDigest } = failure.verdict!;
  // Without a control run, only a retry that drops the caches can show that they are damaged.
  const hasControl = car.base !== null &&
    car.checks.some(({ id, by }) => id === failed?.check && by === "branch");
  if (failureDigest === undefined || !hasControl) return [];
  return batchesBeyond(car, all).filter(({ verdict }) =>
    verdict?.failureDigest === failureDigest && verdict.failed?.check === failed?.check
  );
}
