/** Finds the conflicts that are left in a merge. */
import { spell } from "../../../advice/spell.ts";
import { AgentqError } from "../../../errors.ts";
import { mergeBases } from "../../../git/history/history.ts";
import type { IndexEntry } from "../../../git/index/index-format.ts";
import { expandTree, type TreeLeaf } from "../../../git/index/tree-leaves.ts";
import { changedLeaves } from "../../../git/index/write-tree.ts";
import { isRegenerating } from "../../../git/merge-state/merge-state.ts";
import { treeOf } from "../../../git/objects/commit.ts";
import { asBuffer } from "../../../git/objects/oid.ts";
import { isFileMode } from "../../../git/objects/tree.ts";
import { listPaths } from "../../../git/paths/path-quote.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { leafFiles, repositoryAttributes } from "../../../git/worktree/work-tree-settings.ts";
import { pathText } from "../../../merge/state.ts";
import { groupBy } from "../../../platform/group-by.ts";

/**
 * A conflict in a binary or deleted file has no markers, so only an edit shows that somebody has looked at it.
 * @param index the entries before staging
 * @throws `conflict-unresolved` if a conflicted file is still as the merge left it
 */
export function refuseUntouchedConflicts(
  repository: Repository,
  theirs: Oid,
  index: readonly IndexEntry[],
  leaves: readonly TreeLeaf[],
): void {
  const unmerged = groupBy(index.filter(({ stage }) => stage > 1), ({ path }) => path);
  const wasInterrupted = isRegenerating(repository, theirs);
  const autoMerge = repository.refs.get("AUTO_MERGE");
  const merged = autoMerge !== null && repository.objects.has(autoMerge)
    ? expandTree(repository.objects, autoMerge).leaves
    : [...unmerged.values()].map(([first]) => first!);
  const touched = new Set(changedLeaves(merged, leaves).map(({ path }) => path));
  const paths = [...unmerged.keys()].filter((path) => wasInterrupted || !touched.has(path));
  if (paths.length === 0) return;
  throw new AgentqError("conflict-unresolved", `Conflicts remain in ${listPaths(paths)}.`, {
    ...(wasInterrupted &&
      { hint: `Regenerating was interrupted. Run ${spell("sync")} to repeat it.` }),
    details: { paths: paths.map(pathText) },
  });
}

/**
 * Looks at the files that differ from every parent. A line that looks like a marker is fine if it comes from the
 * parents, such as the underline of a heading or a test fixture.
 * @throws `conflict-markers`
 */
export function refuseConflictMarkers(
  repository: Repository,
  parents: readonly Oid[],
  leaves: readonly TreeLeaf[],
): void {
  const { objects } = repository;
  const changesSince = (parent: Oid) => {
    const tree = treeOf(objects, parent);
    const changes = changedLeaves(expandTree(objects, tree).leaves, leaves);
    return new Map(changes.map(({ path, before }) => [path, before]));
  };
  const sides = parents.map(changesSince);
  const [base] = mergeBases(objects, parents[0]!, parents[1]!).slice(0, 1).map(changesSince);
  const attributes = repositoryAttributes(repository, leafFiles(objects, leaves));
  const marked = leaves.filter((leaf) => {
    if (!sides.every((side) => side.has(leaf.path))) return false;
    const configured = Number(attributes.of(leaf.path).get("conflict-marker-size") ?? 0);
    const size = Number.isInteger(configured) && configured > 1 ? configured : 7;
    const marker = new RegExp(
      `^(?:(?:<{${size},}|>{${size},}|\\|{${size},})(?: .*)?|={${size}})$`,
      "gm",
    );
    const markersOf = (file?: TreeLeaf | null): string[] =>
      file && isFileMode(file.mode) && objects.has(file.oid)
        ? asBuffer(objects.read(file.oid).data).toString("latin1").match(marker) ?? []
        : [];
    const own = markersOf(leaf);
    if (own.length === 0) return false;
    const inSides = sides.map((side) => markersOf(side.get(leaf.path)));
    const inBase = base?.has(leaf.path) === false ? own : markersOf(base?.get(leaf.path));
    return [...new Set(own)].some((line) => {
      const count = (markers: readonly string[]) => markers.filter((one) => one === line).length;
      const merged = inSides.reduce(
        (sum, side) => sum + count(side) - count(inBase),
        count(inBase),
      );
      return count(own) > Math.max(merged, ...inSides.map(count));
    });
  }).map(({ path }) => path);
  if (marked.length === 0) return;
  throw new AgentqError("conflict-markers", `Conflict markers remain in ${listPaths(marked)}.`, {
    details: { paths: marked.map(pathText) },
  });
}
