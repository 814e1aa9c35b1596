/**
 * Reads results that may be out of order. `done` is in ticket order, so the result of an urgent, unchecked or doomed ticket
 * goes to the ref `early` first, and `done` copies it when its number comes.
 *
 *     done    3 ──────── 4 ── 5 ── 6 (a copy)
 *     early        6                             `overtook: 4` places it between 3 and 4
 */
import { type ChainReader, numberOf, type ResultEntry } from "./chain.ts";
import { type Landing, resultsInTime } from "./landings.ts";
import { standingResult } from "./overwritten.ts";
import type { Queue, Snapshot } from "./snapshot.ts";
import { NO_TIP } from "./messages.ts";

/** The ticket's result in `early`, if `done` does not have it yet. */
export function earlyResult(
  { early }: Pick<Snapshot, "early">,
  ticket: number,
): ResultEntry | null {
  return early?.find((entry) => numberOf(entry) === ticket) ?? null;
}

export function hasResult(snapshot: Pick<Snapshot, "early" | "next">, ticket: number): boolean {
  return ticket < snapshot.next || earlyResult(snapshot, ticket) !== null;
}

/** The ticket's result, or null while it waits. */
export async function findResult(
  { chains }: Pick<Queue, "chains">,
  snapshot: Snapshot,
  ticket: number,
  signal?: AbortSignal,
): Promise<ResultEntry | null> {
  if (ticket >= snapshot.next) return earlyResult(snapshot, ticket);
  const entry = await chains.find("done", snapshot.done!, ticket, signal);
  return await standingResult(chains, snapshot.earlyHead, entry, signal);
}

/** The results of urgent and unchecked tickets that were published since `done` last moved, oldest first. */
export function overtakes({ done, early = [] }: Pick<Snapshot, "done" | "early">): ResultEntry[] {
  return early.filter(({ message: { landed, agentq } }) =>
    agentq?.overtook === numberOf(done) + 1 && (landed || agentq.urgent)
  );
}

/** The entry that was written last, to either ref, apart from early refusals of ordinary tickets. */
export function newestResult(snapshot: Pick<Snapshot, "done" | "early">): ResultEntry | null {
  return overtakes(snapshot).at(-1) ?? snapshot.done;
}

/** All landings, read as they are needed. The one that reached the branch last comes first. */
export async function* landingsOf(
  chains: ChainReader,
  { done, early, earlyHead }: Pick<Snapshot, "done" | "early" | "earlyHead">,
  signal?: AbortSignal,
): AsyncGenerator<Landing> {
  for await (const { message } of resultsInTime(chains, done, early, signal, earlyHead)) {
    const { ticket, candidate, tip, landed, agentq } = message;
    const facts = agentq?.repeats && { repeats: true };
    if (landed) yield { ticket, candidate, tip: tip === NO_TIP ? null : tip, landed, ...facts };
    // An old client that wrote this did not know of the landings in `early`.
    else if (agentq?.lastLanded === null && earlyHead === undefined) return;
  }
}

/** How far the clocks of two machines may differ. */
export const CLOCK_SKEW_MS = 15 * 60_000;

/** The early results, then at most `limit` from `done` back to those older than a commit made at `seconds`. */
export async function* resultsSince(
  chains: ChainReader,
  { done, early = [] }: Pick<Snapshot, "done" | "early">,
  seconds: number,
  limit: number,
  signal?: AbortSignal,
): AsyncGenerator<ResultEntry> {
  yield* early.toReversed();
  for (let at = done; at !== null && limit-- > 0;) {
    yield at;
    const isOlder = (at.message.agentq?.endedAt ?? Infinity) < seconds * 1000 - CLOCK_SKEW_MS;
    if (isOlder && at.message.agentq?.overtook === undefined) return;
    at = await chains.before("done", at, signal, Math.min(limit + 1, 32));
  }
}
