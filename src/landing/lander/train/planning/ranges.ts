/** Places runs on the waiting cars of a train, as ranges of their indexes. */
import { type Car, type Span, spanOf } from "../cars.ts";
import { canShareRun } from "../coverage.ts";
import type { Fact } from "../facts.ts";
import { suspectsIn, type Train, waitingCars } from "../train.ts";

/** The waiting cars from index `start` up to, but not including, `end`. */
export type Range = readonly [start: number, end: number];

export interface Layout {
  readonly cars: readonly Car[];
  /** The range ends at 0 if the run's last car is not waiting. */
  rangeOf(fact: Fact): Range;
  spanAt(range: Range): Span;
  /** The front part of `range` that one run can cover. */
  fit(range: Range): Range;
}

export function layoutOf(train: Train): Layout {
  const cars = waitingCars(train);
  const suspects = suspectsIn(train.places);
  const joinsPrevious = cars.map((car, i) => i > 0 && canShareRun(cars[i - 1]!, car, suspects));

  function locate({ subject: { first, last } }: Fact): Range {
    const end = cars.findIndex(({ number }) => number === last) + 1;
    let start = Math.max(0, end - 1);
    while (joinsPrevious[start] && cars[start - 1]!.number >= first) start--;
    return [start, end];
  }

  const ranges = new Map(train.facts.map((fact) => [fact, locate(fact)]));
  const mayRunHere = (index: number): boolean => cars[index]!.left === null;
  return {
    cars,
    rangeOf: (fact) => ranges.get(fact)!,
    spanAt: (range) => spanOf(cars.slice(...range)),
    fit([start, upTo]) {
      let end = start + 1;
      while (end < upTo && joinsPrevious[end] && mayRunHere(end) === mayRunHere(start)) end++;
      return [start, end];
    },
  };
}

export const isCovered = (ranges: readonly Range[], index: number): boolean =>
  ranges.some(([start, end]) => start <= index && index < end);
