/**
 * Rule 7: the candidate moves a submodule backwards, as `git commit -a` does with an outdated checkout of it. A lander
 * lacks the submodule's history, so the order in which the branch took up the two commits decides.
 */
import { Exploration } from "../../git/history/ancestry.ts";
import { shellPath } from "../../git/paths/path-quote.ts";
import type { Oid } from "../../git/types.ts";
import { isSubmodule } from "../entry.ts";
import { treePaths } from "../tree-paths.ts";
import { needObjects } from "./files.ts";
import { type Finding, findingId, type GateContext } from "./finding.ts";
import { messageOf } from "./relanding.ts";
import { revertRecordsIn } from "./reverts.ts";

/** How much of the branch is searched. Only a candidate that moves a submodule pays for it. */
const MAX_COMMITS = 1000;

/**
 * @param tree what the branch would have after this landing
 * @param commits the candidate's commits
 */
export function findRewoundSubmodules(
  context: GateContext,
  tip: Oid,
  tree: Oid,
  commits: readonly Oid[],
): Finding[] {
  const { db, files, graph } = context;
  const moved = files.trees.differences(graph.tree(tip), tree)
    .filter(({ left, right }) => isSubmodule(left.mode) && isSubmodule(right.mode));
  if (moved.length === 0) return [];
  const recent = newestCommits(context, tip);
  needObjects(db, recent.map(graph.tree));

  return moved.flatMap(({ path, left: current, right: proposed }): Finding[] => {
    // A lookup that is thrown away does not keep the trees of all these commits in memory.
    const pinnedIn = (commit: Oid): Oid => treePaths(db).at(graph.tree(commit), path).oid;
    const movesPin = (commit: Oid): boolean =>
      graph.get(commit).parents.slice(0, 1).some((one) => pinnedIn(one) !== pinnedIn(commit));
    const isRevert = (commit: Oid): boolean =>
      revertRecordsIn(messageOf(context, commit)).some(({ named }) =>
        pinnedIn(commit) === proposed.oid &&
        recent.some((oid) => oid.startsWith(named) && movesPin(oid))
      );
    const pinned = recent.map(pinnedIn);
    const upgrade = pinned.lastIndexOf(current.oid);
    if (pinned.lastIndexOf(proposed.oid) < upgrade || commits.some(isRevert)) return [];
    const lines = [
      { sign: "-", text: `Subproject commit ${current.oid}` },
      { sign: "+", text: `Subproject commit ${proposed.oid}` },
    ] as const;
    const entry = shellPath(`160000,${current.oid},${path}`);
    return [{
      rule: 7,
      id: findingId([path, current.oid, proposed.oid], []),
      paths: [path],
      summary: "the candidate moves this submodule back to where it was before",
      hunks: [{ path, region: null, lines }],
      source: () => recent[upgrade]!,
      repair: `git update-index --cacheinfo ${entry} && git submodule update -- ${shellPath(path)}`,
    }];
  });
}

/** Newest first. Generation numbers are left out, so that every machine gets the same list. */
function newestCommits({ graph }: GateContext, tip: Oid): Oid[] {
  const history = new Exploration(
    (oid) => ({ ...graph.get(oid), generation: Infinity }),
    [tip],
    [],
  );
  const commits: Oid[] = [];
  while (history.next && commits.length < MAX_COMMITS) commits.push(history.step().oid);
  return commits;
}
