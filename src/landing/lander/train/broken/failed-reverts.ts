/** Each record of a broken branch repeats the commits whose revert did not help, so that none is offered again. */
import type { Oid } from "../../../../git/types.ts";
import type { ChainReader } from "../../../queue/chain/chain.ts";
import { resultsInTime } from "../../../queue/chain/landings.ts";
import type { Breakage } from "../../../queue/chain/message-schemas.ts";
import type { Snapshot } from "../../../queue/chain/snapshot.ts";
import { MAX_RESULTS } from "../past-results.ts";

/** Those of the check's newest record, which may be about an earlier tip. */
export async function recordedFailedReverts(
  chains: ChainReader,
  { done, early }: Snapshot,
  check: string,
  signal: AbortSignal,
): Promise<Oid[]> {
  let count = 0;
  for await (const { message } of resultsInTime(chains, done, early, signal)) {
    const broken = message.agentq?.broken;
    if (broken?.check === check) return broken.failedReverts ?? [];
    if (++count >= MAX_RESULTS) break;
  }
  return [];
}

/** Adds those of `more` that the record lists as possible causes. */
export function withFailedReverts(broken: Breakage, more: readonly Oid[]): Breakage {
  const failed = [...broken.failedReverts ?? [], ...more];
  const failedReverts = broken.commits.map(({ commit }) => commit)
    .filter((commit) => failed.includes(commit));
  return failedReverts.length > 0 ? { ...broken, failedReverts } : broken;
}
