/** Reads the landings that rule 5 of the gate protects. */
import { commitInfo, type CommitReader } from "../../git/history/history.ts";
import type { Oid } from "../../git/types.ts";
import { RECENT_LANDINGS, type RecordedLanding } from "../../merge/gate/undone.ts";
import type { Landing } from "../chain/landings.ts";
import { isBehindGap } from "../chain/messages.ts";
import type { BranchConfig } from "../checks/branch-config.ts";
import { claimedCandidate } from "./merge-commit.ts";

/**
 * Whether the gate needs the `done` chain, which costs round trips. It does not while each recent commit is a squash,
 * or a merge that a lander made: every landing is then one first-parent step.
 */
export function needsRecords(objects: CommitReader, tip: Oid, config: BranchConfig): boolean {
  if (config.gate === "off") return false;
  for (let commit = tip, steps = 0; steps < RECENT_LANDINGS; steps++) {
    const [first, second] = commitInfo(objects, commit).parents;
    if (first === undefined) break;
    const isOneStep = second === undefined
      ? config.method === "squash"
      : claimedCandidate(objects, commit) === second;
    if (!isOneStep) return true;
    commit = first;
  }
  return false;
}

/** The newest landings, as far as the origin still has their results. */
export async function recentLandings(all: AsyncIterable<Landing>): Promise<RecordedLanding[]> {
  const recent: RecordedLanding[] = [];
  try {
    for await (const { tip, landed } of all) {
      if (tip === null || recent.push({ tip, landed }) === RECENT_LANDINGS) break;
    }
  } catch (error) {
    if (!isBehindGap(error)) throw error;
  }
  return recent;
}
