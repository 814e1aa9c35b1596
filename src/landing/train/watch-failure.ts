/** Follows the unconfirmed failure of the ticket that a call waits for. */
import { isAgentqError } from "../../errors.ts";
import { firstMark } from "../runs/excerpt.ts";
import { describeUnconfirmed, type UnconfirmedFailure } from "../runs/labels.ts";
import type { Board } from "./board.ts";
import type { Train } from "./train.ts";
import { type Suspicion, suspicionOf, unconfirmedFailure } from "./unconfirmed.ts";

/** A failure that is settled sooner than this needs no notice before its result. */
const NOTICE_AFTER_MS = 10_000;

/** The tickets of a run whose failure is unconfirmed, and how long ago it failed. */
export interface Doubt extends Pick<UnconfirmedFailure, "first" | "last"> {
  readonly ageMs: number;
}

export interface FailureWatch {
  /** Like `current`, without reading the report. */
  doubt(): Doubt | undefined;
  see(train: Train, board: Board): Promise<void>;
  /** The failure in the last train that was seen. */
  current(): Promise<UnconfirmedFailure | undefined>;
}

/** @param onNotice called once, when a failure has stayed unconfirmed for a while */
export function watchFailure(
  ticket: number,
  signal: AbortSignal,
  onNotice: (text: string) => void,
): FailureWatch {
  let seen: { suspicion: Suspicion; board: Board } | null = null;
  let hasNotified = false;

  async function read(suspicion: Suspicion, board: Board): Promise<UnconfirmedFailure> {
    // The report of another machine is on the origin. A wait must not fail for the lack of it.
    const report = await board.report(suspicion.run, signal).catch((error) =>
      isAgentqError(error) && !signal.aborted ? "" : Promise.reject(error)
    );
    return unconfirmedFailure(suspicion, report);
  }

  return {
    async see(train, board) {
      const suspicion = suspicionOf(train, ticket);
      seen = suspicion && { suspicion, board };
      if (!suspicion || hasNotified || board.age(suspicion.run.at) < NOTICE_AFTER_MS) return;
      // The failure of a batch says nothing about this ticket yet.
      const { first, last } = unconfirmedFailure(suspicion, "");
      if (first !== last) return;
      hasNotified = true;
      const failure = await read(suspicion, board);
      onNotice(
        [describeUnconfirmed(failure), firstMark(failure.report)].filter(Boolean).join(": "),
      );
    },
    doubt() {
      if (seen === null) return undefined;
      const { first, last } = unconfirmedFailure(seen.suspicion, "");
      return { first, last, ageMs: seen.board.age(seen.suspicion.run.at) };
    },
    current: async () => seen ? await read(seen.suspicion, seen.board) : undefined,
  };
}
