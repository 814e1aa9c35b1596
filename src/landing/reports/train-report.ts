/** What `status` derives from the known runs: the train, unfit machines, and finished runs that wait for a caller. */
import { numberOf } from "../queue/chain/chain.ts";
import { hasResult, overtakes } from "../queue/chain/early.ts";
import { NO_TIP } from "../queue/chain/messages.ts";
import { ticketsFrom } from "../queue/chain/read-ahead.ts";
import type { Queue, Snapshot } from "../queue/chain/snapshot.ts";
import type { Control } from "../queue/lease/control.ts";
import { type Fact, hasPassed, isRunning } from "../lander/train/facts.ts";
import { historyOf } from "../lander/train/past-results.ts";
import { sketchTrain } from "../lander/train/sketch.ts";
import { decidingRuns, findingsAt, type Train } from "../lander/train/train.ts";
import { whyUnfit } from "../lander/train/unfit.ts";
import type { TipConfig } from "./documents/status.ts";
import type { StatusDocument } from "./schemas.ts";

/** How many tickets are read to find those that the runs cover. */
const MAX_TICKETS = 256;

export interface TrainReport extends Required<Pick<StatusDocument, "unfit" | "finishedRuns">> {
  readonly train: Train;
}

export interface KnownRuns {
  /** The claims and verdicts in the lanes. */
  readonly posted: readonly Fact[];
  /** The runs in this state directory that are in progress or have a verdict. */
  readonly local: readonly Fact[];
  /** The runs in progress, including the one that only the lock names. */
  readonly running: StatusDocument["runs"];
}

export async function reportTrain(
  queue: Queue,
  snapshot: Snapshot,
  control: Control,
  known: KnownRuns,
  { retries = 0, usesLengths = false }: Partial<TipConfig>,
  signal?: AbortSignal,
): Promise<TrainReport> {
  const facts = factsOf(known);
  const count = Math.max(0, ...facts.map(({ subject }) => subject.last + 1 - snapshot.next));
  const all = await ticketsFrom(
    queue,
    snapshot,
    snapshot.next,
    Math.min(count, MAX_TICKETS),
    signal,
  );
  const train = await sketchTrain({
    tickets: all.filter((ticket) =>
      !control.cancelled.includes(numberOf(ticket)) && !hasResult(snapshot, numberOf(ticket))
    ),
    facts,
    retries,
    usesLengths,
    tip: snapshot.tip,
    formerTips: formerTips(snapshot),
    tipHistory: (check) => historyOf(queue.chains, snapshot, check, signal),
  });
  const unfit = train.places.flatMap((place) =>
    findingsAt(place).filter(({ on }) => on === "machine").map((finding) => ({
      machine: finding.failure.machine,
      ticket: numberOf(place.ticket),
      why: whyUnfit(finding, finding.failure.local?.report ?? ""),
    }))
  );
  const isUnposted = (fact: Fact) => !known.posted.some((one) => isSameVerdict(one, fact));
  const deciding = train.places.flatMap(decidingRuns);
  const finishedRuns = train.facts.filter((fact) =>
    !isRunning(fact) && (deciding.includes(fact) || fact.local && isUnposted(fact))
  ).map((fact) => {
    const { subject: { first, last, control }, machine, at: endedAt } = fact;
    return { first, last, control, machine, endedAt, passed: hasPassed(fact) };
  });
  return { train, unfit, finishedRuns };
}

function formerTips(snapshot: Snapshot): string[] {
  const landings = overtakes(snapshot).map(({ message }) => message).filter(({ landed }) => landed);
  return landings.slice(landings.findLastIndex(({ agentq }) => agentq?.run) + 1).map(({ tip }) =>
    tip
  );
}

const isSameVerdict = (posted: Fact, local: Fact): boolean =>
  !isRunning(posted) && posted.id === local.id && posted.machine === local.machine;

function factsOf({ posted, local, running }: KnownRuns): Fact[] {
  const isAt = ({ machine, subject }: Fact, run: KnownRuns["running"][number]) =>
    machine === run.machine && subject.last === run.last && subject.control === run.control;
  const verdicts = posted.filter((fact) => !isRunning(fact));
  // The machine that posted a verdict knew whether the ticket was its own.
  const here = local.map((fact) => ({
    ...verdicts.find((one) => isSameVerdict(one, fact)) ?? fact,
    local: fact.local,
  }));
  const elsewhere = verdicts.filter((one) => !local.some((fact) => isSameVerdict(one, fact)));
  const claims = running.filter((run) => !local.some((fact) => isRunning(fact) && isAt(fact, run)))
    .map((run) => posted.find((fact) => isRunning(fact) && isAt(fact, run)) ?? claimOf(run));
  return [...here, ...elsewhere, ...claims];
}

/** The lock names only the tickets of its run. */
function claimOf({ first, last, control, machine, startedAt }: KnownRuns["running"][number]): Fact {
  const subject = {
    key: "",
    commit: NO_TIP,
    first,
    last,
    from: "",
    target: "",
    checks: [],
    control,
  };
  return { id: "", machine, subject, startedAt, at: startedAt, verdict: null };
}
