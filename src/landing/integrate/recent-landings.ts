/** Reads the landings that rule 5 of the gate protects. */
import { isAgentqError } from "../../errors.ts";
import { commitInfo, type CommitReader, mergeBases } from "../../git/history/history.ts";
import { createBoundedCache } from "../../git/objects/bounded-cache.ts";
import { treeOf } from "../../git/objects/commit.ts";
import type { Oid } from "../../git/types.ts";
import { sameVersion } from "../../merge/entry.ts";
import { RECENT_LANDINGS, type RecordedLanding } from "../../merge/gate/undone.ts";
import { treePaths } from "../../merge/tree-paths.ts";
import type { Landing } from "../queue/chain/landings.ts";
import type { BranchConfig } from "../settings/branch-config.ts";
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

/** How far back the branch is searched for a change to one of the candidate's files. */
const RECENT_COMMITS = 100;
/** The paths that each commit changes. The budget counts paths. */
const changedPaths = createBoundedCache(16_384).part<string[], Oid>();

/**
 * A candidate can undo a landing only if it changes one of that landing's files. This needs no round trip.
 * @param history `objects`, with squashed and rebased candidates shown as merged
 */
export function touchesRecentWork(
  objects: CommitReader,
  history: CommitReader,
  tip: Oid,
  candidate: Oid,
): boolean {
  const trees = treePaths(objects);
  try {
    const own = treeOf(objects, candidate);
    const bases = mergeBases(history, tip, candidate).map((base) => treeOf(objects, base));
    const isTouched = (path: string): boolean =>
      bases.some((base) => !sameVersion(trees.at(base, path), trees.at(own, path)));
    const recent = new Set([tip]);
    for (const commit of recent) {
      const { parents } = commitInfo(objects, commit);
      if (parents.length === 0) continue;
      let paths = changedPaths.get(commit);
      if (paths === undefined) {
        const [before, after] = [treeOf(objects, parents[0]!), treeOf(objects, commit)];
        paths = trees.differences(before, after).map(({ path }) => path);
        changedPaths.set(commit, paths, paths.length + 1);
      }
      if (paths.some(isTouched)) return true;
      if (recent.size < RECENT_COMMITS) parents.forEach((parent) => recent.add(parent));
    }
    return false;
  } catch (error) {
    // In a partial clone, the records are cheaper to fetch than the trees.
    if (isAgentqError(error, "object-missing")) return true;
    throw error;
  }
}

/** The newest landings. */
export async function recentLandings(all: AsyncIterable<Landing>): Promise<RecordedLanding[]> {
  const recent: RecordedLanding[] = [];
  for await (const { tip, landed } of all) {
    if (tip === null || recent.push({ tip, landed }) === RECENT_LANDINGS) break;
  }
  return recent;
}
