/** Reads from the `done` chain which candidate became which commit. */
import type { Oid } from "../../../git/types.ts";
import type { ChainReader, ResultEntry } from "./chain.ts";
import { standingResult } from "./overwritten.ts";

/** The record that `candidate` became the commit `landed` on top of `tip`. */
export interface Landing {
  readonly ticket: number;
  readonly candidate: Oid;
  readonly tip: Oid | null;
  readonly landed: Oid;
  /** Its clone knew that the commits which look like copies are new. */
  readonly repeats?: boolean | undefined;
}

/** Results, newest first. That of an urgent ticket comes where it was decided, not at its number. */
export async function* resultsInTime(
  chains: ChainReader,
  done: ResultEntry | null,
  early: readonly ResultEntry[] = [],
  signal?: AbortSignal,
  earlyHead?: Oid,
): AsyncGenerator<ResultEntry> {
  const overtook = ({ message }: ResultEntry) => message.agentq?.overtook ?? -1;
  // Without it, they were decided in the order of their numbers.
  const sequence = ({ message }: ResultEntry) => message.agentq?.sequence ?? NaN;
  const urgent = early.toReversed();
  for (let at = done;; at = await chains.before("done", at, signal)) {
    urgent.sort((a, b) => overtook(b) - overtook(a) || sequence(b) - sequence(a) || 0);
    while (urgent[0] && overtook(urgent[0]) > (at?.message.ticket ?? -1)) yield urgent.shift()!;
    if (at === null) return;
    const result = await standingResult(chains, earlyHead, at, signal);
    if (overtook(result) < 0) yield result;
    else urgent.push(result);
  }
}
