/** Finds the files that only look like outdated copies to the gate. See merge/gate/old-copies.ts. */
import { orElse } from "../../../errors.ts";
import { mergeBases } from "../../../git/history/history.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { hasCommit, listedPathsOf, parentsOf, summaryOf } from "./commits.ts";
import { isMadeBy, readMoves } from "./moves.ts";

/** How many earlier positions of HEAD, and how many first parents of the branch, are searched. */
const RECENT_COMMITS = 20;
/** A ticket names no more than this. */
const MAX_REWINDS = 100;

/**
 * The files that `commits` change, and that `candidate` has as they were before several recent changes of the branch.
 * They count only if the worktree has made all those changes, so that no colleague's work is lost.
 * A shallow or partial clone may lack the history to tell.
 * @returns their paths and blobs
 */
export function ownRewinds(
  clone: Repository,
  commits: readonly Oid[],
  { candidate, upstream }: { readonly candidate: Oid; readonly upstream: Oid },
): [path: string, blob: Oid][] {
  const { objects } = clone;
  const trees = treePaths(objects);

  const blobAt = (commit: Oid, path: string): Oid =>
    trees.at(summaryOf(objects, commit).tree, path).oid;
  const positions = new Set(
    readMoves(clone).slice(0, RECENT_COMMITS).flatMap(({ old }) =>
      old !== null && !commits.includes(old) && hasCommit(objects, old) ? old : []
    ),
  );
  const wasCheckedOut = (path: string): boolean =>
    [...positions].some((commit) => blobAt(commit, path) === blobAt(candidate, path));

  function isRewound(path: string, history: readonly Oid[]): boolean {
    const fileAt = (commit: Oid) => trees.at(summaryOf(objects, commit).tree, path);
    const proposed = fileAt(candidate);
    if (proposed.mode === 0 || fileAt(history[0]!).mode === 0) return false;
    const age = history.findIndex((commit) => fileAt(commit).oid === proposed.oid);
    const changes = history.slice(0, Math.max(age, 0))
      .filter((commit, i) => fileAt(commit).oid !== fileAt(history[i + 1]!).oid);
    return changes.length > 1 && changes.every((commit) => wasMadeIn(clone, commit));
  }

  return orElse([], () => {
    const changed = new Set(commits.flatMap((commit) => listedPathsOf(objects, commit)));
    // Nearly every submit ends here, without reading the branch's history.
    const paths = [...changed].filter(wasCheckedOut);
    const [fork] = paths.length > 0 ? mergeBases(objects, upstream, candidate) : [];
    if (fork === undefined) return [];
    const history = firstParentsFrom(clone, fork);
    const { tree } = summaryOf(objects, candidate);
    return paths.filter((path) => isRewound(path, history)).slice(0, MAX_REWINDS)
      .map((path): [string, Oid] => [path, trees.at(tree, path).oid]);
  }, "object-missing");
}

function firstParentsFrom({ objects }: Repository, commit: Oid): Oid[] {
  const history = [commit];
  while (history.length <= RECENT_COMMITS) {
    const [parent] = parentsOf(objects, history.at(-1)!);
    if (parent === undefined || !hasCommit(objects, parent)) break;
    history.push(parent);
  }
  return history;
}

/** Whether the worktree has made a commit of the branch, or the candidate that landed as that commit. */
function wasMadeIn(clone: Repository, commit: Oid): boolean {
  const { claim } = summaryOf(clone.objects, commit);
  return readMoves(clone).some((move) =>
    (move.new === commit || move.new === claim) && (isMadeBy(move) || move.is === "rebuild")
  );
}
