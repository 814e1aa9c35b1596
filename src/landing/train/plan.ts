/**
 * Lists the runs that a train needs next. Every machine computes this from the same facts, so they
 * mostly agree without talking.
 *
 * The waiting cars are covered front to back in batches. After a failure, the cars behind it wait, and
 * the failed range is bisected.
 */
import { asRetry, checksFor, type Span } from "./cars.ts";
import type { Crowd } from "./crowd.ts";
import { type Fact, hasFailed, HOST, isRunning, lacksProgram, takesSlot } from "./facts.ts";
import { bisect } from "./planning/bisecting.ts";
import { cover } from "./planning/covering.ts";
import { type Layout, layoutOf, type Range } from "./planning/ranges.ts";
import { isOpen, type Train } from "./train.ts";
import { isControl } from "./run-kind.ts";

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

/** What both ways of planning start from. */
interface Planning {
  readonly layout: Layout;
  /** The runs that end with a waiting car. */
  readonly facts: readonly Fact[];
  /** Those of them that make another run of their cars unnecessary. */
  readonly taken: readonly Fact[];
  readonly batch: number;
  readonly crowd: PlanOptions["crowd"];
  needsRun(range: Range): boolean;
}

type NextRuns = Pick<Plan, "wanted" | "spare">;

const NO_RUNS: NextRuns = { wanted: [], spare: null };

export function planRuns(train: Train, options: PlanOptions): Plan {
  const { machine, parallel, isHosted, crowd } = options;
  if (train.doubt) return { ...NO_RUNS, toStage: [], horizon: Infinity };
  const layout = layoutOf(train);
  const { cars, rangeOf, spanAt } = layout;
  const facts = train.facts.filter((fact) => !isControl(fact) && rangeOf(fact)[1] > 0);
  // A failure of the first car has been examined already.
  const [failed] = credibleFailures(train, facts, machine).map(rangeOf)
    .filter(([, end]) => end > 1).sort((a, b) => a[1] - b[1] || b[0] - a[0]);
  const horizon = failed ? cars[failed[1] - 1]!.number : Infinity;
  const useful = facts.filter((fact) =>
    !hasFailed(fact) && fact.subject.last < horizon && hasAllChecks(fact, layout)
  );
  const setsRange = (fact: Fact): boolean => (fact.machine === HOST) === isHosted;
  const busy = train.facts.filter((fact) =>
    setsRange(fact) && takesSlot(fact) && fact.subject.last <= horizon
  );
  const planning: Planning = {
    layout,
    facts,
    taken: useful.filter(setsRange),
    batch: Math.min(options.batch, crowd?.batch ?? Infinity),
    crowd,
    needsRun: (range) => isHosted || cars.slice(...range).some(({ checks }) => checks.length > 0),
  };
  const free = parallel - busy.length;
  let next = NO_RUNS;
  if (free > 0) next = failed ? planBisecting(planning, failed) : planCovering(planning);
  const spans = next.wanted.slice(0, free);
  if (!isHosted) return { wanted: spans, spare: next.spare, toStage: [], horizon };

  const hasLocalRun = ({ subject }: Span): boolean =>
    useful.some((fact) => !setsRange(fact) && fact.subject.last === subject.last);
  const wanted = planning.taken.map(rangeOf).map(spanAt).filter((span) =>
    span.checks.length > 0 && !hasLocalRun(span)
  );
  return { wanted, spare: null, toStage: spans, horizon };
}

/** A failure on another machine says nothing if that machine is unfit. */
function credibleFailures(train: Train, facts: readonly Fact[], machine: string): Fact[] {
  const unfit = train.places.filter(isOpen).flatMap(({ findings }) => findings)
    .filter(({ on }) => on === "machine").map(({ failure }) => failure.machine);
  return facts.filter(hasFailed).filter((fact) =>
    fact.machine === machine || !lacksProgram(fact) && !unfit.includes(fact.machine)
  );
}

function hasAllChecks(fact: Fact, { cars, rangeOf }: Layout): boolean {
  return fact.machine === HOST ||
    checksFor(cars.slice(...rangeOf(fact)))
      .every(({ id }) => id === HOST || fact.subject.checks.includes(id));
}

function planCovering({ layout, taken: runs, batch, crowd, needsRun }: Planning): NextRuns {
  const { cars, rangeOf, spanAt } = layout;
  const taken = runs.map(rangeOf);
  const end = cars.filter(({ number }) => number <= (crowd?.screenedUpTo ?? Infinity)).length;
  const added = cover(layout, { taken, end, batch, isGathering: crowd?.isGathering ?? false });
  const wanted = added.filter(needsRun).map(spanAt);
  if (wanted.length > 0 || crowd) return { wanted, spare: null };
  const cleared = runs.filter((fact) => !isRunning(fact)).map(rangeOf);
  const half = bisect(layout, { taken: [...taken, ...added], cleared, end, batch, needsRun });
  return { wanted, spare: half && spanAt(half) };
}

function planBisecting(planning: Planning, [start, end]: Range): NextRuns {
  const { layout, facts, taken: runs, batch, crowd, needsRun } = planning;
  const { rangeOf, spanAt } = layout;
  const taken = runs.map(rangeOf);
  const ahead = cover(layout, { taken, end: start, batch, isGathering: false });
  if (ahead.some(needsRun)) return { wanted: ahead.filter(needsRun).map(spanAt), spare: null };

  // A crowd would spend all its runs on ranges ahead of the failure, which are about to pass.
  const cleared = runs.filter((fact) => !isRunning(fact) || crowd && rangeOf(fact)[1] <= start)
    .map(rangeOf);
  const half = bisect(layout, { taken: [...taken, ...ahead], cleared, end, batch, needsRun });
  if (half) return { wanted: [spanAt(half)], spare: null };

  // If all the other parts pass, the last car needs a retry. A crowd runs that at the same time.
  if (!crowd || facts.filter((fact) => rangeOf(fact)[1] === end).length > 1) return NO_RUNS;
  const last = spanAt([end - 1, end]);
  const mayKeepCaches = last.checks.length > 0 && last.checks.every(({ by }) => by === "branch");
  return mayKeepCaches ? { wanted: [asRetry(last)], spare: null } : NO_RUNS;
}
