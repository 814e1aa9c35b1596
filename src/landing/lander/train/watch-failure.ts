/** Follows the unconfirmed failure of the ticket that a call waits for. */
import { spell } from "../../../advice/spell.ts";
import { isAgentqError } from "../../../errors.ts";
import { firstMark } from "../../checks/runs/excerpt.ts";
import { firstFailure } from "../../checks/runs/failure-names.ts";
import {
  collidingAmong,
  describeMeanwhile,
  describeUnconfirmed,
  isStrongClue,
  offerIfCause,
  type OtherChange,
  type UnconfirmedFailure,
} from "../../checks/runs/failure-notice.ts";
import type { Board } from "./board.ts";
import type { Branch } from "./broken/since-last-pass.ts";
import { changedMeanwhile } from "./collisions/meanwhile.ts";
import { SEARCH_MS } from "./collisions/name-search.ts";
import { type Fact, hasFailed } from "./facts.ts";
import { timeInCheck } from "./outlived.ts";
import { isControl, isProbe } from "./run-kind.ts";
import { carsOf, suspectsIn, type Train } from "./train.ts";
import { loneFailureOf, type Suspicion, suspicionOf, unconfirmedFailure } from "./unconfirmed.ts";

/** A failure that is settled sooner than this needs no notice before its result. */
const NOTICE_AFTER_MS = 10_000;
/** If a check took this long to fail, its retry and the control take long enough to begin a repair meanwhile. */
const SLOW_CHECK_MS = 2000;
/** How often a search for names that ran out of time is repeated. */
const MAX_REPEATS = 3;

/** The tickets of a run whose failure is unconfirmed, and how long ago it began. A retry takes as long again. */
export interface Doubt extends Pick<UnconfirmedFailure, "first" | "last"> {
  readonly ageMs: number;
  /** See `Suspicion`. The agent should hear of it at once. */
  readonly isNarrowed?: boolean | undefined;
  /** The ticket has failed alone on the tip, and its result is not imminent. The agent should hear of that too. */
  readonly isOnTip?: boolean;
  readonly involved?: {
    /** A repair has to wait until a task ahead has landed. */
    readonly awaitsOther: boolean;
  };
}

export interface FailureWatch {
  /** Like `current`, without reading the report, and only if the failure is a reason to begin a repair. */
  doubt(): Doubt | undefined;
  /** The tickets to which a repeated failure has been narrowed. */
  suspects(): readonly number[];
  /** @param hasOneMachine no other machine is going to repeat a failure soon */
  see(train: Train, board: Board, branch?: Branch, hasOneMachine?: boolean): Promise<void>;
  /** The failure in the last train that was seen. */
  current(): Promise<UnconfirmedFailure | undefined>;
  /** What other tasks have changed among the files and names that its log mentions. */
  meanwhile(): Promise<OtherChange[]>;
}

/**
 * @param onNotice called once, when a failure has stayed unconfirmed for a while. Null for a caller that looks only
 *   once. It will not be there for the result, so it hears of a second failure at once.
 */
export function watchFailure(
  ticket: number,
  signal: AbortSignal,
  onNotice: ((text: string) => void) | null,
): FailureWatch {
  let seen: { suspicion: Suspicion; board: Board; train: Train; branch?: Branch } | null = null;
  let examined = { key: "", changes: [] as OtherChange[] };
  let hasNotified = false;
  let repeats = 0;
  let lastRead = { key: "", report: "" };

  async function read(suspicion: Suspicion, board: Board): Promise<UnconfirmedFailure> {
    const key = `${suspicion.run.machine} ${suspicion.run.id} ${suspicion.run.startedAt}`;
    if (key !== lastRead.key || lastRead.report === "") {
      // The report of another machine is on the origin. A wait must not fail for the lack of it.
      const report = await board.report(suspicion.run, signal).catch((error) =>
        isAgentqError(error) && !signal.aborted ? "" : Promise.reject(error)
      );
      lastRead = { key, report };
    }
    return unconfirmedFailure(suspicion, lastRead.report);
  }

  async function meanwhile(): Promise<OtherChange[]> {
    if (!seen?.branch) return [];
    const { suspicion, board, train, branch } = seen;
    const own = train.places.find((place) => place.ticket.message.ticket === ticket)!;
    const ahead = carsOf(train).filter(({ number }) => number < ticket);
    const behind = suspicion.isNarrowed
      ? carsOf(train).filter(({ number }) => number > ticket)
      : [];
    const last = behind.at(-1) ?? ahead.at(-1);
    const key = [suspicion.run.id, branch.snapshot.tip, last?.merge.commit].join();
    if (key !== examined.key) {
      const { report: log } = await read(suspicion, board);
      const car = "car" in own ? own.car : undefined;
      const failed = { ticket: own.ticket.message, log, ahead, behind, car };
      const began = performance.now();
      const changes = await changedMeanwhile(failed, branch, signal);
      // On a busy machine the search may have given up, and the author would then wait for nothing.
      const isCutShort = performance.now() - began > SEARCH_MS && !changes.some(isStrongClue);
      examined = { key: isCutShort && repeats++ < MAX_REPEATS ? "" : key, changes };
    }
    return examined.changes;
  }

  let involved: NonNullable<Doubt["involved"]> = { awaitsOther: false };
  let usesRemoved = false;
  let isOnTip = false;
  let suspects: number[] = [];
  let isOneMachineEnough = true;
  return {
    suspects: () => suspects,
    async see(train, board, branch, hasOneMachine = true) {
      isOneMachineEnough = hasOneMachine;
      suspects = suspectsIn(train.places).filter((one) => suspicionOf(train, one)?.isNarrowed);
      const suspicion = suspicionOf(train, ticket);
      seen = suspicion && { suspicion, board, train, branch };
      // The failure of a batch says nothing about this ticket yet.
      const isAlone = suspicion !== null && suspicion.first === suspicion.run.subject.last;
      const changes = isAlone ? await meanwhile() : [];
      const unlanded = changes.filter(({ hasLanded }) => !hasLanded);
      const isOtherAhead = unlanded.some((one) => one.ticket < ticket) ||
        isOnUnlanded(train, ticket);
      const canMerge = suspicion?.isNarrowed === true && collidingAmong(unlanded).length > 0;
      involved = { awaitsOther: isOtherAhead && !canMerge };
      usesRemoved = changes.some((file) =>
        [file, ...file.names ?? []].some(({ how }) => how === "removed")
      );
      const lone = branch && loneFailureOf(train, branch.snapshot.tip);
      isOnTip = lone?.car.number === ticket && (onNotice === null || isSlow(lone.run, board));
      if (onNotice === null || !isAlone || hasNotified) return;
      if (!isOnTip && board.age(suspicion.run.at) < NOTICE_AFTER_MS) return;
      hasNotified = true;
      const failure = await read(suspicion, board);
      const line = firstFailure(failure.report) ?? firstMark(failure.report);
      onNotice([describeUnconfirmed(failure), line].filter(Boolean).join(": "));
      if (changes.length > 0) onNotice(describeMeanwhile(changes).join(" "));
      const [task] = isOnTip ? failure.tasks ?? [] : [];
      if (task !== undefined) onNotice(offerIfCause(`task ${task}`, spell("reopen", task)));
    },
    doubt() {
      if (seen === null) return undefined;
      const { suspicion, train, board } = seen;
      const isLastChance = onNotice === null &&
        (suspicion.isNarrowed === true || hasFailedTwice(train, ticket));
      // The one machine may be sick, unless its log names something that another task has removed.
      const isCredible = suspicion.isRepeated || isOneMachineEnough || usesRemoved;
      if (!isCredible && !isLastChance && !isOnTip) return undefined;
      const { first, last } = unconfirmedFailure(suspicion, "");
      const ageMs = isLastChance ? Infinity : board.age(suspicion.run.startedAt);
      const isNarrowed = suspicion.isNarrowed &&
        (ageMs >= NOTICE_AFTER_MS || isProbe(suspicion.run));
      return { first, last, ageMs, isNarrowed, isOnTip, involved };
    },
    current: async () => seen ? await read(seen.suspicion, seen.board) : undefined,
    meanwhile,
  };
}

const isSlow = (run: Fact, board: Board): boolean =>
  timeInCheck(run, run.verdict!.failed!.check) >= SLOW_CHECK_MS ||
  board.age(run.at) >= NOTICE_AFTER_MS;

const hasFailedTwice = ({ facts }: Train, ticket: number): boolean =>
  facts.filter((run) => hasFailed(run) && !isControl(run) && run.subject.last === ticket).length >
    1;

/** Whether the ticket is a repair on top of one that still waits. A plain `reopen` would start without that repair. */
function isOnUnlanded(train: Train, ticket: number): boolean {
  const own = train.places.find((place) => place.ticket.message.ticket === ticket);
  return (own?.ticket.message.agentq?.after ?? []).some((link) =>
    link.supersedes !== undefined && carsOf(train).some(({ number }) => number === link.ticket)
  );
}
