/**
 * The train is the tip with the waiting tickets merged onto it in order. Tickets that conflict, are
 * cancelled or have failed a check are left out, so the cars behind them are built without them.
 *
 *     tip ── 4 ── 5 ──────── 7 ── 8 ── 9
 *            └ passed ┘  6 refused  └ waiting ┘
 *
 * Cars have passed when each of their checks has passed on the last of them. This module gives each
 * ticket its state from the known runs; plan.ts says which runs are missing.
 */
import { AgentqError } from "../../../errors.ts";
import { groupBy } from "../../../platform/group-by.ts";
import type { ResultEntry, TicketEntry } from "../../queue/chain/chain.ts";
import type { Check } from "../../checks/runs/types.ts";
import type { HostedRun } from "../workspace/hosted.ts";
import type { Refusal } from "../workspace/workspace.ts";
import { blame, failuresOf, type Finding } from "./blame.ts";
import { type Car, hostedFact, type Span } from "./cars.ts";
import { failsCheck } from "./controls.ts";
import { isPassFor, needsOwnRun, passesOf } from "./coverage.ts";
import { covers, type Fact, hasFailed, hasPassed, HOST } from "./facts.ts";
import {
  type Guess,
  guessFromLengths,
  guessFromProbes,
  guessFromScreening,
  hasRecovered,
  isRepeated,
} from "./guesses.ts";
import { type CheckHistory, NO_HISTORY } from "./past-results.ts";
import { type Retried, withRetries } from "./retries.ts";
import { isControl } from "./run-kind.ts";
import { examineTip, type TipDoubt, type TipEvidence } from "./tip.ts";

/** A ticket that needs no merge or has none. */
export type LeftOut =
  | { readonly state: "cancelled" }
  | { readonly state: "refused"; readonly refusal: Refusal }
  /** It was urgent, and its result is in `early`. */
  | { readonly state: "recorded"; readonly result: ResultEntry }
  /** The origin does not accept it. With `passed`, it can be offered again. */
  | { readonly state: "rejected"; readonly error: AgentqError; readonly passed?: Passed };

/** `by` has the runs that cover the car, and is empty if it has no checks. */
export type Passed = { readonly state: "passed"; readonly car: Car; readonly by: readonly Fact[] };

/** A ticket that needs another run. A suspect is left out of the train meanwhile. */
export type Open = {
  readonly state: "waiting" | "suspect";
  readonly car: Car;
  /** Set while the ticket is only guessed to be bad. It has no findings then. */
  readonly guess?: Guess;
  /** Neither one flaky run nor one sick machine explains its failures. */
  readonly isRepeated?: boolean;
} & Retried;

type Failed = { readonly state: "failed"; readonly car: Car; readonly finding: Finding };

export type Place = { readonly ticket: TicketEntry } & (LeftOut | Passed | Open | Failed);

export interface Train {
  readonly places: readonly Place[];
  /** The runs that cover cars of this train. All others are obsolete. */
  readonly facts: readonly Fact[];
  /** The failure that `facts` leaves out until it is repeated. See flakes.ts. */
  readonly unrepeated?: Fact | undefined;
  /** A later ticket that can land now, merged onto the tip. See unchecked.ts. */
  readonly overtaker?: Place | undefined;
  /** Only in a sketch: the runs that are checking a ticket alone. */
  readonly runningAlone?: readonly Fact[];
  /** The run with which this waiter can check its ticket alone. */
  readonly screening?: Span | undefined;
  /** The probe that this machine should run next, and the one that it is running. */
  readonly probe?: Span | undefined;
  readonly runningProbe?: Fact | undefined;
  /** Set until the tip is known to pass a check that a run has failed. No ticket is judged meanwhile. */
  readonly doubt?: TipDoubt;
}

export interface TrainSource extends TipEvidence {
  readonly staged: readonly HostedRun[];
  /** The origin's errors, by ticket. If there is one, the train has a single car. See loop/rejected.ts. */
  readonly rejected: ReadonlyMap<number, AgentqError>;
  /** Whether a failure has the tip examined first. See tip.ts. */
  readonly examinesTip: boolean;
  /** Whether the lengths of runs may set a ticket aside. See outlived.ts. */
  readonly usesLengths?: boolean;
  readonly probes?: readonly Fact[];
  /** Builds the car of a ticket behind `ahead`. Returns null to end the train before that ticket. */
  build(ticket: TicketEntry, ahead: readonly Car[]): Promise<Car | LeftOut | null>;
}

export const isOpen = (place: Place): place is Place & Open =>
  place.state === "waiting" || place.state === "suspect";

/** The runs that decided a ticket. */
export function decidingRuns(place: Place): readonly Fact[] {
  if (place.state === "passed") return place.by;
  return place.state === "failed" ? [place.finding.failure] : [];
}

/** The cars of the train that have not passed yet. */
export const waitingCars = ({ places }: Pick<Train, "places">): Car[] =>
  places.flatMap((place) => place.state === "waiting" ? [place.car] : []);

/** The cars that are part of the train, from the tip on. */
export const carsOf = ({ places }: Pick<Train, "places">): Car[] =>
  places.flatMap((place) =>
    place.state === "waiting" || place.state === "passed" ? [place.car] : []
  );

export const suspectsIn = (places: readonly Place[]): number[] =>
  places.flatMap((place) => place.state === "suspect" ? [place.car.number] : []);

export async function assembleTrain(source: TrainSource): Promise<Train> {
  let places: Place[] = [];
  const cars: Car[] = [];
  const facts: Fact[] = [];
  const byLast = groupBy(source.facts, ({ subject }) => subject.last);
  const suspects: number[] = [];
  let waiting: Car[] = [];
  let doubt: TipDoubt | undefined;
  for (const ticket of source.tickets) {
    const car = await source.build(ticket, cars);
    if (car === null) break;
    if ("state" in car) {
      places.push({ ticket, ...car });
      continue;
    }
    const covered = [...waiting, car];
    const ending = byLast.get(car.number) ?? [];
    const own = [
      ...ending.filter((fact) => endsWith(fact, car, places)),
      ...source.staged.filter((run) => run.commit === car.merge.commit && !run.isAbandoned)
        .map((run) => hostedFact(run, covered)),
    ];
    facts.push(...own);
    const by = passesOf(covered, own, suspects);
    const error = source.rejected.get(car.number);
    // A commit that could not even be staged will never pass.
    if (error && (by || car.checks.some(({ id }) => id === HOST))) {
      places.push({
        ticket,
        state: "rejected",
        error,
        ...(by && { passed: { state: "passed", car, by } }),
      });
      continue;
    }
    const isOnTip = waiting.length === cars.length;
    // A ticket that was set aside on the tip is judged only once a control has run there.
    if (by && doubt && !suspects.includes(doubt.front.number)) doubt = undefined;
    if (!by && source.examinesTip && isOnTip && own.some(hasFailed)) {
      const front = covered[0]!;
      doubt ??= await examineTip(front, own.filter((fact) => covers(fact, front.number)), source);
    }
    const isProbed = source.probes?.some(({ subject }) => subject.last === car.number);
    const place: Open | Failed = by || ending.length + own.length === 0 && !isProbed
      ? { state: "waiting", car, findings: [], isRetryDue: false }
      : await placeOf(car, { own, places, facts, waiting, doubt }, source);
    places.push({ ticket, ...place });
    if (place.state === "suspect") suspects.push(car.number);
    if (place.state !== "waiting") continue;
    cars.push(car);
    waiting = by ? [] : covered;
    if (by) {
      places = places.map((one) => one.state === "waiting" ? { ...one, state: "passed", by } : one);
    }
    if (car.endsTrain || source.rejected.size > 0) break;
  }
  if (doubt === undefined) return { places, facts };
  const train = { places, facts: [...new Set([...facts, ...doubt.controls])] };
  return doubt.isBroken ? { ...train, places: blamingTip(train, doubt) } : { ...train, doubt };
}

/**
 * The places if the tip is broken. The tickets of the failed runs are refused from the front on, as long as they
 * need that check. The train ends with them, because what follows was merged onto them, conflicts included.
 */
export function blamingTip({ places, facts }: Train, { front, check }: TipDoubt): readonly Place[] {
  const start = places.findIndex(({ ticket }) => ticket === front.ticket);
  const line = places.slice(0, start);
  for (const place of places.slice(start)) {
    if (place.state === "cancelled" || place.state === "recorded") {
      line.push(place);
      continue;
    }
    if (place.state !== "waiting" || !place.car.checks.some(({ id }) => id === check.id)) break;
    const { ticket, car } = place;
    const failure = facts.find((fact) => failsCheck(fact, check) && covers(fact, car.number));
    if (failure === undefined) break;
    const finding = { failure, check, on: "branch", basePasses: false } as const;
    line.push({ ticket, state: "failed", car, finding });
  }
  return line;
}

/** The train as far as it has been assembled, with the runs of the next car. */
interface Ahead extends Pick<Train, "places" | "facts" | "doubt"> {
  readonly own: readonly Fact[];
  /** The cars directly ahead that have not passed yet. */
  readonly waiting: readonly Car[];
}

/** The place of a car that has not passed. It is judged if its base has, and otherwise there may be a guess. */
async function placeOf(car: Car, ahead: Ahead, source: TrainSource): Promise<Open | Failed> {
  const { own, places, waiting, doubt } = ahead;
  const { facts: all, retries, usesLengths } = source;
  const isJudged = doubt === undefined && waiting.length === 0;
  const found = isJudged ? await findingsOf(car, own, places, source) : [];
  const { findings, isRetryDue } = withRetries(car, found, { own, all, retries });
  const find = (on: Finding["on"]) => findings.find((one) => one.on === on);
  const finding = find("ticket") ?? find("branch");
  if (finding) return { state: "failed", car, finding };

  const isConfirmed = isRepeated(car, own, all) ||
    findings.length > 0 && guessFromProbes(car, source.probes ?? [], all) !== undefined;
  const open = { car, findings, isRetryDue, isRepeated: isConfirmed && !hasBaseFailed(ahead) };
  if (usesLengths && hasRecovered(own)) return { ...open, state: "waiting" };
  if (findings.length > 0) {
    return { ...open, state: find("suspect") || find("retry") ? "suspect" : "waiting" };
  }
  const guess = guessAbout(car, ahead, source);
  return { ...open, guess, state: guess && guess.basis !== "unrepeated" ? "suspect" : "waiting" };
}

function guessAbout(car: Car, ahead: Ahead, source: TrainSource): Guess | undefined {
  const { own, doubt } = ahead;
  const { facts: all, probes = [], usesLengths } = source;
  const screened = doubt ? undefined : guessFromScreening(car, all);
  // The base of a screening run is the tip.
  if (!usesLengths || doubt?.isBroken || hasBaseFailed(ahead)) return screened;
  const narrowed = guessFromLengths(car, { own, all, onBase: runsOnBase(ahead) });
  if (narrowed?.basis === "narrowed") return narrowed;
  return guessFromProbes(car, probes, all) ?? screened ?? narrowed;
}

/** Whether the commit that the car was merged onto has failed too. Only a pass there outweighs that. */
function hasBaseFailed(ahead: Ahead): boolean {
  const runs = [...runsOnBase(ahead), ...ahead.own.filter(isControl)];
  return runs.some(hasFailed) && !runs.some(hasPassed);
}

function runsOnBase({ facts, waiting, doubt }: Ahead): readonly Fact[] {
  const base = waiting.findLast(({ checks }) => checks.length > 0);
  if (base === undefined) return doubt?.controls ?? [];
  return facts.filter((fact) => fact.subject.target === base.target && !isControl(fact));
}

async function findingsOf(
  car: Car,
  own: readonly Fact[],
  ahead: readonly Place[],
  source: TrainSource,
): Promise<Finding[]> {
  const histories = new Map<string, CheckHistory>();
  for (const { check } of failuresOf(car, own)) {
    histories.set(check.id, await historyBehind(ahead, check, source));
  }
  const history = ({ id }: Check) => histories.get(id) ?? NO_HISTORY;
  return blame(car, { own, all: source.facts, retries: source.retries, history });
}

/** Continues the history of a check from the tip through the places `ahead`. */
async function historyBehind(
  ahead: readonly Place[],
  check: Check,
  source: TrainSource,
): Promise<CheckHistory> {
  const passedAt = ahead.findLastIndex((place) =>
    place.state === "passed" && place.by.some(({ subject }) => subject.checks.includes(check.id))
  );
  const history = passedAt < 0 ? await source.tipHistory(check) : { ...NO_HISTORY, passes: true };
  const hasFailedSince = ahead.slice(passedAt + 1).flatMap(findingsAt)
    .some((finding) => finding.check.id === check.id);
  return hasFailedSince ? { ...history, failedLast: true } : history;
}

export function findingsAt(place: Place): readonly Finding[] {
  if (place.state === "failed") return [place.finding];
  return isOpen(place) ? place.findings : [];
}

/** True if the run verified exactly `car`, starting at a car of this train or at a ticket that has left it. */
function endsWith({ subject }: Fact, car: Car, ahead: readonly Place[]): boolean {
  if (subject.last !== car.number || subject.target !== car.target) return false;
  // Older landers put such a car into a batch.
  if (subject.first !== car.number && needsOwnRun(car)) return false;
  // The target leaves out the files that no required check reads, but a ticket's own check may read them.
  const readsMore = (place: Place): boolean =>
    place.state === "waiting" && !place.car.inputs &&
    place.car.number >= (subject.coversFrom ?? subject.first);
  if (car.inputs && subject.commit !== car.merge.commit && ahead.some(readsMore)) return false;
  const first = ahead.find(({ ticket }) => ticket.message.ticket === subject.first);
  return first === undefined || "car" in first && first.car.target === subject.from;
}

/**
 * The places whose results one push can publish: either the refusals at the front, or the passed cars
 * at the front with the conflicts and cancellations between them. A push that moves the branch ends with
 * a landing and holds no failed check, so that a partial ref update can be completed without a run.
 */
export function decided({ places }: Train): readonly Place[] {
  const leading = (...states: Place["state"][]) => {
    const allowed = [...states, "cancelled", "refused", "recorded"];
    const end = places.findIndex(({ state }) => !allowed.includes(state));
    return end < 0 ? places : places.slice(0, end);
  };
  const refusals = leading("failed");
  if (refusals.length > 0) return refusals;
  const front = leading("passed");
  return front.slice(0, front.findLastIndex(({ state }) => state === "passed") + 1);
}

/**
 * Guards every publication: each check of each landing has passed on a commit that is published with it. The
 * new tip has therefore passed the checks of its own ticket.
 * @throws `internal`
 */
export function assertChecked(line: readonly Place[]): void {
  const landings = line.filter((place) => place.state === "passed");
  for (const [index, { car, by }] of landings.entries()) {
    const targets = landings.slice(index).map((place) => place.car.target);
    const runs = by.filter(({ subject }) => targets.includes(subject.target));
    if (car.checks.every((check) => runs.some((run) => isPassFor(run, car, check)))) continue;
    throw new AgentqError(
      "internal",
      `ticket ${car.number} was about to land on a commit that has not passed its checks; nothing was published`,
    );
  }
}
