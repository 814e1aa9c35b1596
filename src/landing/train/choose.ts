/** Picks the run that this process starts next, from those that the train needs. */
import type { Check } from "../runs/types.ts";
import { failuresOf, type Finding, hasPassedBehind, runsSince, witnessesNeeded } from "./blame.ts";
import { asRetry, type Span, spanOf } from "./cars.ts";
import { areConfirmed } from "./controls.ts";
import { covers, type Fact, hasFailed, HOST, isRetry, isRunning, siteOf } from "./facts.ts";
import type { Plan } from "./plan.ts";
import { isOpen, type Open, type Train, waitingCars } from "./train.ts";
import { isControl, isWarmRetry } from "./run-kind.ts";
import { failsCheck, tipControl, type TipDoubt } from "./tip.ts";

export interface Chooser {
  readonly machine: string;
  /** The ticket that this process waits for. */
  readonly own: number | undefined;
  /** It starts no run behind this ticket, because it would leave before that run ends. */
  readonly upTo: number;
  /** Whether it takes the runs of other tickets without waiting for their submitters. */
  readonly isLeading: boolean;
  /** The process that is best placed for the next step has had its time to take it. */
  readonly isGraceOver: boolean;
  readonly retries: number;
  /** Retries keep the caches, which makes them cheap enough to run on several machines at once. */
  readonly keepsCaches: boolean;
  readonly parallel: number;
  /** No other machine would take a run that this one leaves. */
  readonly isAlone: boolean;
  /** Whether other machines have had their time to retry a failure of this one. */
  mayRetryOwn(failure: Fact): boolean;
  /** Every known run. */
  readonly facts: readonly Fact[];
  canRun(span: Span): boolean;
}

export interface Choice {
  readonly span: Span;
  /** Start without caches. */
  readonly fresh: boolean;
  /** No other waiter prefers this run, so it can start before it is claimed. */
  readonly isUncontested: boolean;
}

/**
 * Among several machines, the run of the tickets behind a suspect comes first, because it takes as long as the suspect's
 * own runs and serves more tickets. Suspects are next, because they hold up every result. Then a waiter prefers the run
 * of its own ticket, because the submitter's machine has the right tools. Further retries go to machines without work.
 */
export function chooseRun(train: Train, plan: Plan, chooser: Chooser): Choice | null {
  const { machine, own, isLeading, isGraceOver, canRun } = chooser;
  const open = train.places.filter(isOpen);
  const foundHere = (on: Finding["on"], { cars }: Pick<Span, "cars">) =>
    open.some(({ car, findings }) =>
      cars.includes(car) && findings.some((one) => one.on === on && one.failure.machine === machine)
    );
  const isUnfit = foundHere("machine", { cars: open.map(({ car }) => car) });
  const isPossible = (span: Span) => !isUnfit && canRun(span);
  const possible = plan.wanted.filter(isPossible);
  const ownSpan = possible.find(({ subject }) =>
    own !== undefined && subject.first <= own && own <= subject.last
  );
  const control = train.doubt && nextTipControl(train, train.doubt, chooser);
  if (control && canRun(control.span)) return control;
  if (train.screening && isPossible(train.screening)) {
    return { span: train.screening, fresh: false, isUncontested: true };
  }
  const suspects = open.filter(isLocalSuspect);
  const behind = chooser.isAlone ? undefined : runBehind(suspects, train, possible);
  if (behind && behind.subject.first <= chooser.upTo) {
    return { span: behind, fresh: foundHere("cache", behind), isUncontested: false };
  }
  let witness: Choice | null = null;
  for (const place of suspects) {
    if (place.failedAlone && !isWithinReach(place, train, plan)) continue;
    if (!isUnfit && needsWitness(place, train, chooser)) {
      const choice = retryOf(place, chooser);
      if (canRun(choice.span) && place.failedAlone) return choice;
      if (canRun(choice.span)) witness ??= choice;
    }
    if (place.failedAlone) continue;
    const isFree = !isUnfit && ownSpan === undefined && place.car.number <= chooser.upTo;
    const choice = needsRetry(place, chooser.facts)
      ? retry(place, isFree, chooser)
      : examine(place, possible, chooser);
    if (choice === "keep the slot free") return witness;
    if (choice !== null && canRun(choice.span)) return choice;
  }
  const spare = witness ? undefined : [plan.spare ?? []].flat().find(isPossible);
  const span = own === undefined ? possible[0] ?? spare : ownSpan ??
    possible.find(({ subject }) => subject.first <= chooser.upTo && (isLeading || isGraceOver));
  if (span === undefined) return witness;
  const isUncontested = span.subject.first === own && span.subject.last === own &&
    !isWarmRetry(span);
  return { span, fresh: foundHere("cache", span), isUncontested };
}

/**
 * Two machines check the tip at once, or one machine twice. Only the first run keeps the caches. The submitters of
 * the failed runs go first, because their word is enough.
 */
function nextTipControl(train: Train, doubt: TipDoubt, chooser: Chooser): Choice | null {
  const { controls, check } = doubt;
  const { machine, own, retries } = chooser;
  const isAffected = own !== undefined &&
    train.facts.some((fact) => failsCheck(fact, check) && covers(fact, own));
  if (own !== undefined && !isAffected && !chooser.isGraceOver) return null;
  const running = controls.filter(isRunning);
  const hasTwoSites = new Set(controls.map(siteOf)).size > 1;
  if (running.some(({ local }) => local || hasTwoSites)) return null;
  const failures = controls.filter((fact) => fact.machine === machine && hasFailed(fact));
  const mayRepeat = running.length === 0 && !areConfirmed(failures, retries) &&
    failures.every(chooser.mayRetryOwn);
  if (failures.length > 0 && !mayRepeat) return null;
  const span = tipControl(doubt, isAffected ? own : undefined);
  return { span, fresh: controls.length > 0, isUncontested: false };
}

/** The run that the first ticket behind a suspect lacks. After a screening, that ticket has never shared a run with it. */
function runBehind(
  suspects: readonly Open[],
  train: Train,
  possible: readonly Span[],
): Span | undefined {
  const suspect = suspects.find(({ failedAlone }) => !failedAlone);
  const next = suspect && waitingCars(train).find(({ number }) => number > suspect.car.number);
  if (!next || train.facts.some((fact) => covers(fact, next.number))) return undefined;
  return possible.find(({ cars }) => cars.includes(next));
}

const isLocalSuspect = ({ state, findings }: Open): boolean =>
  state === "suspect" && !findings.some(({ check }) => check.id === HOST);

function needsRetry({ car, isRetryDue }: Open, facts: readonly Fact[]): boolean {
  return isRetryDue &&
    !facts.some((fact) =>
      isRunning(fact) && !isControl(fact) && fact.subject.target === car.target
    );
}

/** Whether the cars ahead of a suspect are about to pass. Until then its base is likely to change. */
function isWithinReach({ car }: Open, train: Train, { horizon }: Plan): boolean {
  const ahead = waitingCars(train).findLast(({ number }) => number < car.number);
  return ahead === undefined ||
    car.number <= horizon && train.facts.some(({ subject }) => subject.last === ahead.number);
}

/** Whether this machine should run a suspect beside the others, so that no further round is needed if all fail. */
function needsWitness(place: Open, train: Train, chooser: Chooser): boolean {
  const { car, isRetryDue } = place;
  const { machine, retries, facts } = chooser;
  if (!isRetryDue || car.number > chooser.upTo) return false;
  const busy = train.facts.filter((fact) => isRunning(fact) && fact.subject.last <= car.number);
  const running = busy.filter((run) => run.subject.target === car.target && !isControl(run));
  const runs = [...failuresOf(car, train.facts).map(({ failure }) => failure), ...running];
  const isHere = runs.some((run) => run.local || run.machine === machine);
  if (isHere || busy.filter(isRetry).length >= chooser.parallel) return false;
  if (!place.failedAlone && (running.length === 0 || !chooser.keepsCaches)) return false;
  if (runs.length <= retries) return true;
  const check = failedCheck(place);
  return check?.by === "branch" && new Set(runs.map(siteOf)).size < witnessesNeeded(retries) &&
    !runs.some((run) => isRetry(run) && hasPassedBehind(run.machine, car, check.id, facts));
}

const failedCheck = ({ car, findings, failedAlone }: Open): Check | undefined =>
  findings[0]?.check ?? car.checks.find(({ id }) => id === failedAlone?.verdict?.failed?.check);

/** Only a required check has a control run that would show damaged caches. Any other is retried without them. */
function retryOf(place: Open, { keepsCaches }: Chooser): Choice {
  const span = spanOf([place.car]);
  const fresh = !keepsCaches || failedCheck(place)?.by !== "branch";
  return { span: fresh ? span : asRetry(span), fresh, isUncontested: false };
}

/** A free machine takes the retry at once. One on which the ticket has failed first leaves it a moment to do so. */
function retry(
  place: Open,
  isFree: boolean,
  chooser: Chooser,
): Choice | "keep the slot free" | null {
  const { machine, mayRetryOwn, isGraceOver } = chooser;
  const choice = retryOf(place, chooser);
  const here = place.findings.find(({ failure }) => failure.machine === machine);
  if (here?.on === "machine") return null;
  if (here) return mayRetryOwn(here.failure) ? choice : "keep the slot free";
  return isFree || isGraceOver ? choice : null;
}

/** The machine on which a suspect failed shows that it is healthy. If it does not, another one runs the ticket. */
function examine(
  place: Open,
  following: readonly Span[],
  chooser: Chooser,
): Choice | "keep the slot free" | null {
  const { car, findings } = place;
  const { machine, facts, isGraceOver, retries } = chooser;
  const here = findings.find(({ failure }) => failure.machine === machine);
  if (here?.on === "suspect") {
    const since = runsSince(here, facts);
    if (since.some(isRunning)) return null;
    const next = following.find(({ subject }) => subject.checks.includes(here.check.id));
    if (next && here.basePasses && since.length === 0) {
      return { span: next, fresh: false, isUncontested: false };
    }
    const fresh = since.some((fact) => isControl(fact) && hasFailed(fact));
    return { span: spanOf([car], here.check), fresh, isUncontested: true };
  }
  const suspicions = findings.filter(({ on }) => on === "suspect");
  const isExamined = suspicions.some((one) => runsSince(one, facts).some(isRunning)) ||
    facts.some((fact) => isRunning(fact) && fact.subject.target === car.target);
  if (here?.on === "machine" || isExamined) return null;
  if (isGraceOver && retries > 0) return retryOf(place, chooser);
  if (isGraceOver) return { span: spanOf([car]), fresh: here !== undefined, isUncontested: false };
  // Another clone in this state directory has its own environment, so only its pass would count.
  return suspicions.some(({ failure }) => failure.local) ? "keep the slot free" : null;
}
