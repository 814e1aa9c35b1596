/** The failure of a ticket that has no result yet. Confirming it takes further runs, and an agent can use that time. */
import type { Oid } from "../../../git/types.ts";
import { numberOf } from "../../queue/chain/chain.ts";
import type { UnconfirmedFailure } from "../../checks/runs/failure-notice.ts";
import { shortenFailure } from "../../checks/runs/excerpt.ts";
import { withoutLeftovers } from "../../checks/runs/leftovers.ts";
import type { Car } from "./cars.ts";
import { covers, type Fact, hasFailed } from "./facts.ts";
import { findingsAt, isOpen, type Train, waitingCars } from "./train.ts";
import { tasksOfTickets } from "../../queue/chain/task-names.ts";

const REPORT_LIMIT = { lines: 40, bytes: 8192 };

export interface Suspicion {
  readonly run: Fact;
  /** The first ticket that may have caused the failure. The last is that of the run. */
  readonly first: number;
  /** Neither one flaky run nor one sick machine explains the failure. */
  readonly isRepeated?: boolean | undefined;
  /** It is repeated, and the cars ahead seem to lack it. */
  readonly isNarrowed?: boolean;
  /** The tasks of those tickets. */
  readonly tasks?: number[];
}

export interface LoneFailure {
  readonly car: Car;
  readonly run: Fact;
}

/** Null if no run of the ticket has failed, or if a ticket ahead or an unfit machine explains the failure. */
export function suspicionOf(train: Train, ticket: number): Suspicion | null {
  const found = failureOf(train, ticket);
  if (found === null) return null;
  const suspects = train.places.filter((place) => "car" in place).map(({ ticket }) =>
    ticket.message
  )
    .filter(({ ticket }) => found.first <= ticket && ticket <= found.run.subject.last);
  return { ...found, ...tasksOfTickets(suspects) };
}

function failureOf(train: Train, ticket: number): Suspicion | null {
  const place = train.places.find((one) => numberOf(one.ticket) === ticket);
  if (place?.state === "failed") {
    return { run: place.finding.failure, first: ticket, isRepeated: true };
  }
  const excused = train.places.flatMap(findingsAt)
    .filter(({ on }) => on === "machine" || on === "cache").map(({ failure }) => failure.machine);
  const failureEndingAt = (last: number) =>
    train.facts.find((fact) =>
      hasFailed(fact) && !fact.subject.control && fact.subject.last === last &&
      !excused.includes(fact.machine)
    );
  if (place?.state === "suspect") {
    const { guess } = place;
    const isRepeated = place.isRepeated || guess?.basis === "probed";
    const run = guess?.failure ?? failureEndingAt(ticket);
    const isNarrowed = isRepeated === true && guess?.basis !== "screened";
    return run ? { run, first: ticket, isRepeated, isNarrowed } : null;
  }
  if (place?.state !== "waiting") return null;
  const unverified = waitingCars(train).map(({ number }) => number);
  const run = unverified.map(failureEndingAt).find(Boolean);
  if (!run || !covers(run, ticket)) return null;
  const last = train.places.filter(isOpen).find(({ car }) => car.number === run.subject.last);
  return { run, first: unverified[0]!, isRepeated: last?.isRepeated };
}

/** The ticket that has failed a check on the tip with no other ticket in the run, and awaits its confirmation. */
export function loneFailureOf(train: Train, tip: Oid | null): LoneFailure | null {
  const car = train.places.find(isOpen)?.car;
  if (car === undefined || car.base !== tip) return null;
  const run = failureOf(train, car.number)?.run;
  if (run?.subject.last !== car.number) return null;
  // These are seldom the ticket's fault.
  const { hasPortError, isSetupFailure, mayBeOfBatch } = run.verdict ?? {};
  return hasPortError || isSetupFailure || mayBeOfBatch ? null : { car, run };
}

export const excerptOf = (report: string): string =>
  shortenFailure(withoutLeftovers(report), REPORT_LIMIT);

export function unconfirmedFailure(
  { run, first, tasks, isNarrowed }: Suspicion,
  report: string,
): UnconfirmedFailure {
  const { subject: { last }, machine } = run;
  return {
    first,
    last,
    ...(tasks && { tasks }),
    machine,
    report: excerptOf(report),
    ...(isNarrowed && { isNarrowed }),
  };
}
