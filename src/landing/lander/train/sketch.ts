/**
 * Assembles the train for `status`, which merges nothing. Each car is taken from the newest run that names it,
 * and train.ts then gives the tickets the same states as it does for a lander. A conflict is not seen, and
 * all checks of a run count as one.
 */
import type { ObjectReader, Oid } from "../../../git/types.ts";
import { numberOf, type TicketEntry } from "../../queue/chain/chain.ts";
import { NO_TIP } from "../../queue/chain/messages.ts";
import type { Check } from "../../checks/runs/types.ts";
import type { Car } from "./cars.ts";
import { type Fact, hasFailed, isRunning } from "./facts.ts";
import { assembleTrain, type Train, type TrainSource } from "./train.ts";
import { apart, isControl, isScreening, kindOf } from "./run-kind.ts";

export interface SketchSource
  extends Pick<TrainSource, "tickets" | "facts" | "retries" | "tipHistory" | "usesLengths"> {
  readonly tip: Oid | null;
  /** The tips from which only unchecked tickets lead to `tip`. Runs on them still count. */
  readonly formerTips?: readonly Oid[];
}

const ANY_CHECK = "any";

function notMerged(): never {
  throw new Error("a sketch of the train has no objects");
}
const NO_OBJECTS: ObjectReader = { has: () => false, read: notMerged, stat: notMerged };

/** An urgent ticket is checked alone, so one that has runs is sketched alone too. */
export async function sketchTrain(source: SketchSource): Promise<Train> {
  const { facts: whole, probes } = apart(source.facts);
  const facts = whole.map(withOneCheck).sort((a, b) => b.startedAt - a.startedAt);
  const isAlone = ({ message: { ticket, agentq } }: TicketEntry) =>
    agentq?.urgent &&
    facts.some((fact) =>
      !isScreening(fact) && fact.subject.first === ticket && fact.subject.last === ticket &&
      fact.subject.base === source.tip
    );
  const groups = [
    ...source.tickets.filter(isAlone).map((ticket) => [ticket]),
    source.tickets.filter((ticket) => !isAlone(ticket)),
  ];
  const trains = await Promise.all(groups.map((tickets) =>
    assembleTrain({
      ...source,
      tickets,
      facts,
      probes,
      staged: [],
      examinesTip: facts.some((fact) => kindOf(fact) === "tip control"),
      rejected: new Map(),
      build: async (ticket, ahead) => sketchCar(ticket, ahead, { ...source, tickets, facts }),
    })
  ));
  return {
    places: trains.flatMap(({ places }) => places),
    facts: trains.flatMap(({ facts }) => facts),
    runningProbe: probes.find(isRunning),
    runningAlone: facts.filter((fact) => isScreening(fact) && isRunning(fact)),
  };
}

function withOneCheck({ subject, verdict, ...fact }: Fact): Fact {
  const failed = verdict?.failed ? { ...verdict.failed, check: ANY_CHECK } : null;
  // A run ends in the check that it fails, so the last one to begin stands for all.
  const starts = Object.values(fact.checkStarts ?? {});
  return {
    ...fact,
    ...(starts.length > 0 && { checkStarts: { [ANY_CHECK]: Math.max(...starts) } }),
    subject: { ...subject, checks: [ANY_CHECK] },
    verdict: verdict && { ...verdict, failed },
  };
}

/** @param source its facts are sorted newest first */
function sketchCar(ticket: TicketEntry, ahead: readonly Car[], source: SketchSource): Car {
  const number = numberOf(ticket);
  const base = ahead.at(-1)?.merge.commit ?? source.tip;

  /** Whether the run was made on the cars that are ahead of it now, as far as that is known. */
  function isCurrent(fact: Fact): boolean {
    const { first, from, base: ranOn = base } = fact.subject;
    const bases = ahead.length === 0 ? [base, ...source.formerTips ?? []] : [base];
    if (first === number) return isRunning(fact) || base === NO_TIP || bases.includes(ranOn);
    return first < numberOf(source.tickets[0]!) ||
      ahead.some((car) => car.number === first && car.target === from);
  }

  const named = source.facts.filter((fact) =>
    !isScreening(fact) && (fact.subject.first === number || fact.subject.last === number) &&
    isCurrent(fact)
  );
  const targetOf = ({ subject }: Fact) => subject.last === number ? subject.target : subject.from;
  const target = named[0] ? targetOf(named[0]) : "";
  const own = named.filter((fact) =>
    fact.subject.last === number && fact.subject.target === target && !isControl(fact)
  );
  const commit = own[0]?.subject.commit ?? NO_TIP;
  return {
    ticket,
    number,
    base,
    merge: { verdict: "ready", commit, tree: NO_TIP, base: null, objects: NO_OBJECTS },
    checks: [checkOf(ticket, own.find(hasFailed))],
    target,
    left: null,
    endsTrain: false,
  };
}

function checkOf({ message }: TicketEntry, failure: Fact | undefined): Check {
  const command = failure?.verdict?.verify?.cmd ?? "";
  return {
    id: ANY_CHECK,
    command,
    timeoutMs: 0,
    sandbox: [],
    by: command === message.verify_cmd ? "ticket" : "branch",
    ticket: { number: message.ticket, candidate: message.candidate },
  };
}
