/**
 * Lists the runs that a train needs next. Every machine computes this from the same facts, so they
 * mostly agree without talking.
 *
 * The waiting cars are covered front to back in batches. After a failure, the cars behind it wait, and
 * the failed range is bisected. A quick failure is narrowed from the back instead, one run at a time: a run that
 * fails is cheap, and the first one that survives goes on to land the healthy cars.
 */
import { asRetry, checksFor, type Span } from "./cars.ts";
import type { Crowd } from "./crowd.ts";
import { type Fact, hasFailed, HOST, isRunning, lacksProgram, takesSlot } from "./facts.ts";
import { costOf, hasOutlived, isOutlived, isQuick } from "./outlived.ts";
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
  /** The runs of the train will soon show whether the tip is to blame, so it needs no control yet. */
  readonly clearsTip?: boolean;
}

export interface PlanOptions {
  readonly machine: string;
  readonly parallel: number;
  readonly batch: number;
  /** The host's runs set the ranges, and local runs follow them. */
  readonly isHosted: boolean;
  readonly crowd?: Crowd | null;
  /** How long a passing run takes. Without it, the lengths of runs do not guide the plan. See outlived.ts. */
  readonly passMs?: number | undefined;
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
  readonly passMs: PlanOptions["passMs"];
  needsRun(range: Range): boolean;
}

type NextRuns = Pick<Plan, "wanted" | "spare">;

const NO_RUNS: NextRuns = { wanted: [], spare: null };

export function planRuns(train: Train, options: PlanOptions): Plan {
  const { machine, parallel, isHosted, crowd, passMs } = options;
  const { doubt } = train;
  if (doubt && (passMs === undefined || hasTipFailed(train, machine))) {
    return { ...NO_RUNS, toStage: [], horizon: Infinity };
  }
  const layout = layoutOf(train);
  const { cars, rangeOf, spanAt } = layout;
  const facts = train.facts.filter((fact) => !isControl(fact) && rangeOf(fact)[1] > 0);
  // A run that holds all the cars of a failed one has got further.
  const isRefuted = (failure: Fact): boolean =>
    passMs !== undefined &&
    isOutlived(failure, facts.filter(({ subject }) => subject.last >= failure.subject.last));
  // A failure of the first car has been examined already, unless the tip is in doubt.
  const [failure] = credibleFailures(train, facts, machine)
    .filter((fact) => (doubt || rangeOf(fact)[1] > 1) && !isRefuted(fact))
    .sort((a, b) => a.subject.last - b.subject.last || rangeOf(b)[0] - rangeOf(a)[0]);
  const limit = failure?.subject.last ?? Infinity;
  // A run in progress may include the repair of the tip.
  const horizon = doubt ? Infinity : limit;
  const useful = facts.filter((fact) =>
    !hasFailed(fact) && fact.subject.last < limit && hasAllChecks(fact, layout)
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
    passMs,
    needsRun: (range) => isHosted || cars.slice(...range).some(({ checks }) => checks.length > 0),
  };
  const free = parallel - busy.length;
  let next = NO_RUNS;
  if (free > 0) next = failure ? planBisecting(planning, failure) : planCovering(planning);
  const spans = next.wanted.slice(0, free);
  if (!isHosted) {
    const clearsTip = doubt && willClearTip(train, planning, failure);
    return { wanted: spans, spare: next.spare, toStage: [], horizon, clearsTip };
  }

  const hasLocalRun = ({ subject }: Span): boolean =>
    useful.some((fact) => !setsRange(fact) && fact.subject.last === subject.last);
  const wanted = planning.taken.map(rangeOf).map(spanAt).filter((span) =>
    span.checks.length > 0 && !hasLocalRun(span)
  );
  return { wanted, spare: null, toStage: spans, horizon };
}

/** A control of the tip has failed, so any run would. That of another machine counts unless a run has outlived it. */
function hasTipFailed({ doubt, facts }: Train, machine: string): boolean {
  return doubt!.controls.filter(hasFailed)
    .some((control) => control.machine === machine || !isOutlived(control, facts));
}

/** A run that has outlived a failure speaks for the tip. After a quick one, the tip is the last step of the narrowing. */
function willClearTip(
  { doubt, facts }: Train,
  { layout, passMs }: Planning,
  failure: Fact | undefined,
): boolean {
  const isOnlyTipLeft = layout.cars[0] !== doubt!.front ||
    failure !== undefined && layout.rangeOf(failure)[1] === 1;
  if (isOnlyTipLeft && !doubt!.controls.some(isRunning)) return false;
  return failure !== undefined && isQuick(failure, passMs!) ||
    facts.some((fact) => hasFailed(fact) && isOutlived(fact, facts));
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

function planBisecting(planning: Planning, failure: Fact): NextRuns {
  const { layout, facts, taken: runs, batch, crowd, passMs, needsRun } = planning;
  const { rangeOf, spanAt } = layout;
  const [start, end] = rangeOf(failure);
  const taken = runs.map(rangeOf);
  const ahead = cover(layout, { taken, end: start, batch, isGathering: false });
  if (ahead.some(needsRun)) return { wanted: ahead.filter(needsRun).map(spanAt), spare: null };

  // A crowd would spend all its runs on ranges ahead of the failure, which are about to pass.
  const cleared = runs.filter((fact) => !isRunning(fact) || crowd && rangeOf(fact)[1] <= start)
    .map(rangeOf);
  const survivors = runs.filter((run) => passMs !== undefined && hasOutlived(run, failure));
  const soundEnd = Math.max(0, ...survivors.map((run) => rangeOf(run)[1]));
  const sound: Range[] = soundEnd > 0 ? [[0, soundEnd]] : [];
  const cost = passMs !== undefined && isQuick(failure, passMs) ? costOf(failure, passMs) : 1;
  // A part that lacks the failure keeps its machine for a whole run, so a quick answer is awaited first.
  if (cost < 1 && runs.some((run) => isRunning(run) && rangeOf(run)[1] > soundEnd)) return NO_RUNS;
  const half = bisect(layout, {
    taken: [...taken, ...ahead, ...sound],
    cleared: [...cleared, ...sound],
    ...{ end, batch, cost, needsRun },
  });
  if (half) return { wanted: [spanAt(half)], spare: null };

  // If all the other parts pass, the last car needs a retry. A crowd runs that at the same time.
  if (!crowd || facts.filter((fact) => rangeOf(fact)[1] === end).length > 1) return NO_RUNS;
  const last = spanAt([end - 1, end]);
  const mayKeepCaches = last.checks.length > 0 && last.checks.every(({ by }) => by === "branch");
  return mayKeepCaches ? { wanted: [asRetry(last)], spare: null } : NO_RUNS;
}
