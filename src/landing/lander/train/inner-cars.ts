/** Tells which cars the commit of a batch held. */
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
