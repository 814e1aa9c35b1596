/** Finds the earlier ticket that landed a commit, for a "nothing to land" report. */
import { AgentqError } from "../../../errors.ts";
import { throwIfAborted } from "../../../platform/clock.ts";
import type { Oid } from "../../../git/types.ts";
import { numberOf, type ResultEntry } from "../../queue/chain/chain.ts";
import { readAhead } from "../../queue/chain/read-ahead.ts";
import type { Queue } from "../../queue/chain/snapshot.ts";

/** How many results are searched. This takes a few round trips, and older commits are rarely resubmitted. */
const LOOK_BACK = 100;

/**
 * The newest of the last {@link LOOK_BACK} results that landed or created `candidate`, or null. Read errors
 * also give null, because a report must not fail a landing.
 */
export async function landedBefore(
  { chains }: Queue,
  done: ResultEntry | null,
  candidate: Oid,
  signal: AbortSignal,
): Promise<ResultEntry | null> {
  if (done === null) return null;
  const lowest = Math.max(0, numberOf(done) - LOOK_BACK + 1);
  try {
    let asked = false;
    for (let at: ResultEntry | null = done; at !== null && numberOf(at) >= lowest;) {
      const { landed, candidate: was } = at.message;
      if (landed && (was === candidate || landed === candidate)) return at;
      if (!asked && numberOf(at) > lowest) await readAhead(chains, "done", at, lowest, signal);
      asked = true;
      at = await chains.before("done", at, signal);
    }
  } catch (error) {
    throwIfAborted(signal);
    if (!(error instanceof AgentqError)) throw error;
  }
  return null;
}
