/** Finds the files of which a worktree may have committed an outdated copy. The gate decides: see merge/gate/old-copies.ts. */
import { orElse } from "../../../errors.ts";
import { mergeBases } from "../../../git/history/history.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { hasCommit, listedPathsOf, parentsOf, summaryOf } from "./commits.ts";
import { isMadeBy, readMoves } from "./moves.ts";

/** How many earlier positions of HEAD, and how many first parents of the branch, are searched. */
const RECENT_COMMITS = 20;

/**
 * The files that `commits` put back as the worktree had them before several recent changes of the branch.
 * A worktree that has made one of those changes had the newer file, so its copy is not outdated.
 * A partial clone may lack the trees to tell.
 */
export function rewoundFiles(
  clone: Repository,
  commits: readonly Oid[],
  { candidate, upstream }: { readonly candidate: Oid; readonly upstream: Oid },
): string[] {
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
    const age = history.findIndex((commit) => blobAt(commit, path) === blobAt(candidate, path));
    const changes = history.slice(0, Math.max(age, 0))
      .filter((commit, i) => blobAt(commit, path) !== blobAt(history[i + 1]!, path));
    return changes.length > 1 && !changes.some((commit) => wasMadeIn(clone, commit));
  }

  return orElse([], () => {
    const changed = new Set(commits.flatMap((commit) => listedPathsOf(objects, commit)));
    // Nearly every submit ends here, without reading the branch's history.
    const paths = [...changed].filter(wasCheckedOut);
    const [fork] = paths.length > 0 ? mergeBases(objects, upstream, candidate) : [];
    if (fork === undefined) return [];
    const history = firstParentsFrom(clone, fork);
    return paths.filter((path) => isRewound(path, history));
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
