/**
 * Lists the runs that a train needs next. Every machine computes this from the same facts, so they
 * mostly agree without talking.
 *
 * The waiting cars are covered front to back in batches. After a failure, the cars behind it wait, and
 * the failed range is bisected until all its cars but the last have passed. A range is split once at a
 * time, so that only a machine that is still idle after the others have started splits it further.
 */
import { asRetry, type Car, checksFor, type Span, spanOf } from "./cars.ts";
import type { Crowd } from "./crowd.ts";
import { type Fact, hasFailed, HOST, isRunning, lacksProgram, takesSlot } from "./facts.ts";
import { isOpen, type Train, waitingCars } from "./train.ts";

export interface Plan {
  /** The local runs that may start now, most urgent first. */
  readonly wanted: readonly Span[];
  /** Half of a run in progress. It only helps to find a bad ticket sooner. */
  readonly spare: Span | null;
  /** The commits that the host should test now. */
  readonly toStage: readonly Span[];
  /** The number of the last ticket that is worth verifying before a failure is explained. */
  readonly horizon: number;
}

export interface PlanOptions {
  readonly machine: string;
  readonly parallel: number;
  readonly batch: number;
  /** The host's runs set the ranges, and local runs follow them. */
  readonly isHosted: boolean;
  readonly crowd?: Crowd | null;
}

/** The waiting cars from index `start` up to, but not including, `end`. */
type Range = readonly [start: number, end: number];

export function planRuns(train: Train, options: PlanOptions): Plan {
  const { machine, parallel, isHosted, crowd } = options;
  const batch = Math.min(options.batch, crowd?.batch ?? Infinity);
  const cars = waitingCars(train);
  const factRanges = new Map(train.facts.map((fact): [Fact, Range] => [fact, [
    Math.max(0, cars.findIndex(({ number }) => number >= fact.subject.first)),
    cars.findIndex(({ number }) => number === fact.subject.last) + 1,
  ]]));
  const rangeOf = (fact: Fact): Range => factRanges.get(fact)!;
  const spanAt = (range: Range) => spanOf(cars.slice(...range));
  const facts = train.facts.filter((fact) => !fact.subject.control && rangeOf(fact)[1] > 0);
  // A failure of the first car has been examined already, and one on an unfit machine says nothing.
  const unfit = train.places.filter(isOpen).flatMap(({ findings }) => findings)
    .filter(({ on }) => on === "machine").map(({ failure }) => failure.machine);
  const [failed] = facts.filter((fact) =>
    hasFailed(fact) &&
    (fact.machine === machine || !lacksProgram(fact) && !unfit.includes(fact.machine))
  ).map(rangeOf).filter(([, end]) => end > 1).sort((a, b) => a[1] - b[1] || b[0] - a[0]);
  const screenedUpTo = crowd && !failed ? crowd.screenedUpTo : Infinity;
  const limit = failed?.[1] ?? cars.length;
  const horizon = failed ? cars[limit - 1]!.number : Infinity;

  const useful = facts.filter((fact) =>
    !hasFailed(fact) && rangeOf(fact)[1] <= limit - (failed ? 1 : 0) &&
    (fact.machine === HOST ||
      checksFor(cars.slice(...rangeOf(fact)))
        .every(({ id }) => id === HOST || fact.subject.checks.includes(id)))
  );
  const setsRange = (fact: Fact) => (fact.machine === HOST) === isHosted;
  const taken = useful.filter(setsRange);
  const busy = train.facts.filter((fact) =>
    setsRange(fact) && takesSlot(fact) && fact.subject.last <= horizon
  );
  const free = parallel - busy.length;
  const ranges = taken.map(rangeOf);
  const spans: Span[] = [];
  const suspects = train.places.flatMap((place) =>
    place.state === "suspect" ? [place.car.number] : []
  );
  /**
   * A run never mixes cars that this machine may run with cars that it may not. It also ends before a suspect,
   * which can be judged only once the car ahead of it has passed.
   */
  const canJoin = (first: Car, car: Car) =>
    (car.left === null) === (first.left === null) &&
    ![...suspects, screenedUpTo].some((cut) => first.number <= cut && cut < car.number);
  function cover([start, upTo]: Range): Span[] {
    let end = start + 1;
    while (end < upTo && canJoin(cars[start]!, cars[end]!)) end++;
    ranges.push([start, end]);
    return [spanAt([start, end])].filter(({ checks }) => isHosted || checks.length > 0);
  }
  const unsuspected = failed?.[0] ?? limit;
  for (let start = 0; start < unsuspected && spans.length < free; start++) {
    if (isCovered(ranges, start)) continue;
    const ready = cars.slice(start).filter(({ number }) => number <= screenedUpTo).length;
    const isTail = !failed && ranges.every(([from]) => from < start);
    if (ready === 0 || crowd?.isGathering && isTail && ready < batch) break;
    const taken = ranges.map(([from]) => from).filter((from) => from > start);
    spans.push(...cover([start, Math.min(unsuspected, start + batch, ...taken)]));
  }
  // A crowd would spend all its runs on ranges ahead of the failure, which are about to pass.
  const isAhead = (fact: Fact) => crowd && rangeOf(fact)[1] <= unsuspected;
  const passed = taken.filter((fact) => !isRunning(fact) || isAhead(fact)).map(rangeOf);
  let half: Span | undefined;
  while ((failed || !crowd) && half === undefined && spans.length === 0 && free > 0) {
    const range = nextToSplit(ranges, passed, limit);
    if (range === null) break;
    const [start, end] = range;
    [half] = cover([start, start + Math.min(batch, Math.max(1, (end - start) >> 1))]);
  }
  if (failed && half) spans.push(half);
  // If all the other parts pass, the last car needs a retry. A crowd runs that at the same time.
  if (failed && crowd && spans.length === 0 && free > 0) {
    const runs = facts.filter((fact) => rangeOf(fact)[1] === limit);
    const last = spanAt([limit - 1, limit]);
    const mayKeepCaches = last.checks.length > 0 && last.checks.every(({ by }) => by === "branch");
    if (runs.length === 1 && mayKeepCaches) spans.push(asRetry(last));
  }
  if (!isHosted) return { wanted: spans, spare: !failed && half || null, toStage: [], horizon };

  const hasLocalRun = ({ subject }: Span) =>
    useful.some((fact) => !setsRange(fact) && fact.subject.last === subject.last);
  const wanted = taken.map(rangeOf).map(spanAt).filter((span) =>
    span.checks.length > 0 && !hasLocalRun(span)
  );
  return { wanted, spare: null, toStage: spans, horizon };
}

const isCovered = (ranges: readonly Range[], index: number): boolean =>
  ranges.some(([start, end]) => start <= index && index < end);

/** Cuts the cars before `limit` wherever a range starts or ends, and picks the part to run half of. */
function nextToSplit(
  ranges: readonly Range[],
  passed: readonly Range[],
  limit: number,
): Range | null {
  const cuts = [...new Set([0, ...ranges.flat(), limit])].sort((a, b) => a - b);
  const open = cuts.slice(1).map((end, i): Range => [cuts[i]!, end]).filter(([start, end]) =>
    end - start > 1 ? !isCovered(passed, start) : !isCovered(ranges, start) && end < limit
  );
  if (open[0]?.[0] === 0 && !isCovered(ranges, 0)) return open[0];
  return open.sort((a, b) => b[1] - b[0] - (a[1] - a[0]))[0] ?? null;
}
