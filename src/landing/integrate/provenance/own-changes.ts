/** Finds the part of one commit that is its author's own work. */
import { asBuffer } from "../../../git/objects/oid.ts";
import { isFileMode } from "../../../git/objects/tree.ts";
import type { Oid } from "../../../git/types.ts";
import type { Version } from "../../../merge/entry.ts";
import { mergeCommits } from "../../../merge/merge-commits.ts";
import { mergeTrees, type TreeMerge } from "../../../merge/merge-trees.ts";
import type { Overlay } from "../../../merge/overlay.ts";
import { changesOnlyConflicts } from "../../../merge/resolved-text.ts";
import { mergeTexts } from "../../../merge/text/merge3.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import type { ConflictResolver, MergeOptions } from "../../../merge/types.ts";
import { cachedTreeOf, changedPaths, parentsOf, summaryOf, treeBefore } from "./commits.ts";
import type { Amend } from "./originals.ts";
import type { Classified } from "./survey.ts";
import { withPathsOf } from "./tree-edit.ts";
import { withoutParts } from "./without-parts.ts";
import type { Merged } from "./wrong-merge.ts";

export const unchanged = (tree: Oid): Merged => ({ clean: true, tree, conflicts: [], stages: [] });

/** The later merge, with the conflicts of both. */
export function followedBy(earlier: Merged, later: Merged): Merged {
  const again = new Set(later.stages.map(({ path }) => path));
  const isOpen = ({ path }: { readonly path: string }): boolean => !again.has(path);
  return {
    clean: earlier.clean && later.clean,
    tree: later.tree,
    conflicts: [...earlier.conflicts.filter(isOpen), ...later.conflicts],
    stages: [...earlier.stages.filter(isOpen), ...later.stages],
  };
}

/** What a rebase of `original` onto the parent of `commit` gives. */
export function rebased(
  objects: Overlay,
  original: Oid,
  commit: Oid,
  options: MergeOptions,
): TreeMerge {
  const [base, ours] = [treeBefore(objects, original), treeBefore(objects, commit)];
  return mergeTrees(objects, base, ours, summaryOf(objects, original).tree, options);
}

/**
 * The tree that `commit` should have if it is an amended version of `original` that was rebased onto it. Git replays the
 * whole amended commit, which can undo later work. In the files of the original, only the amends are new. A file in which
 * they conflict keeps its resolution.
 */
export function withOnlyAmends(
  objects: Overlay,
  original: Oid,
  commit: Oid,
  amends: readonly Amend[],
  options: MergeOptions,
): Oid {
  const { tree, stages } = amends.reduce(
    (result, amend) =>
      followedBy(
        result,
        mergeTrees(
          objects,
          cachedTreeOf(objects, amend.old),
          result.tree,
          cachedTreeOf(objects, amend.new),
          options,
        ),
      ),
    unchanged(treeBefore(objects, commit)),
  );
  const paths = new Set(changedPaths(objects, original));
  for (const { path } of stages) paths.delete(path);
  return withPathsOf(objects, cachedTreeOf(objects, commit), tree, paths);
}

/**
 * The tree of a merge before any edits outside its conflicts. Null if its resolution holds own work: it is in one of
 * `ownPaths`, or has lines that neither side had.
 */
export function beforeEdits(
  objects: Overlay,
  commit: Oid,
  after: Oid,
  ownPaths: ReadonlySet<string>,
  options: MergeOptions,
): Oid | null {
  const [ours, theirs, third] = parentsOf(objects, commit);
  if (third !== undefined) return null;
  const { tree, stages } = mergeCommits(objects, ours!, theirs!, {
    ...options,
    allowUnrelated: true,
  });
  const linesOf = ({ mode, oid }: Version): string[] =>
    isFileMode(mode) ? asBuffer(objects.read(oid).data).toString("latin1").split("\n") : [];
  const paths = new Set(stages.map(({ path }) => path));
  const known = new Set(stages.flatMap(linesOf));
  const isOwn = (path: string): boolean =>
    ownPaths.has(path) ||
    linesOf(treePaths(objects).at(after, path)).some((line) => !known.has(line));
  return [...paths].some(isOwn) ? null : withPathsOf(objects, tree, after, paths);
}

/** The changes that a commit adds, as pairs of trees. For one that has an original, these are only the differences. */
export function ownChanges(
  objects: Overlay,
  commit: Classified,
  options: MergeOptions,
): [Oid, Oid][] {
  const { oid, original, amends = [], isCombined, parts } = commit;
  const [before, after] = [treeBefore(objects, oid), cachedTreeOf(objects, oid)];
  if (parts !== undefined) return withoutParts(objects, oid, parts, options);
  if (original === undefined) return [[before, after]];
  if (commit.isOnOriginal) {
    return [[before, withOnlyAmends(objects, original, oid, amends, options)]];
  }
  const again = rebased(objects, original, oid, options);
  const { stages } = again;
  const tree = amends.length > 0
    ? again.tree
    : inResolvedOrder(objects, original, oid, again.tree, options);
  // Resolving the conflict of a landed commit is not new work, but an amend of the same file is.
  if (stages.length > 0 && amends.length > 0 && !isCombined) {
    return amends.map((amend) => [
      cachedTreeOf(objects, amend.old),
      cachedTreeOf(objects, amend.new),
    ]);
  }
  const conflicted = new Set(stages.map(({ path }) => path));
  if (isCombined || conflicted.size === 0) {
    return [[withPathsOf(objects, tree, before, conflicted), after]];
  }
  // In a file with a conflict, the edits outside the conflict are still new work.
  const settling = { ...options, resolveConflict: takeOurs };
  const settled = rebased(objects, original, oid, settling);
  const edited = mergeTrees(objects, tree, settled.tree, after, settling);
  const unsettled = new Set([...settled.stages, ...edited.stages].map(({ path }) => path));
  const texts = new Set([...conflicted].filter((path) => !unsettled.has(path)));
  return [[
    withPathsOf(objects, withPathsOf(objects, tree, after, conflicted), settled.tree, texts),
    withPathsOf(objects, after, edited.tree, texts),
  ]];
}

/** Git does not merge by name. Its user may have kept the lines of a conflict in another order, which is not new work. */
function inResolvedOrder(
  objects: Overlay,
  original: Oid,
  commit: Oid,
  merged: Oid,
  options: MergeOptions,
): Oid {
  const resolved = summaryOf(objects, commit).tree;
  const byGit = rebased(objects, original, commit, { ...options, resolveConflict: undefined });
  const paths = treePaths(objects);
  const textOf = ({ oid }: Version): string => asBuffer(objects.read(oid).data).toString("latin1");
  const sortedLines = (file: Version): string => textOf(file).split("\n").sort().join("\n");
  const reordered = paths.differences(merged, resolved).filter(({ path, left, right }) =>
    byGit.stages.some((stage) => stage.path === path) && isFileMode(left.mode) &&
    left.mode === right.mode && sortedLines(left) === sortedLines(right) &&
    changesOnlyConflicts(textOf(paths.at(byGit.tree, path)), textOf(right))
  );
  return withPathsOf(objects, merged, resolved, new Set(reordered.map(({ path }) => path)));
}

const takeOurs: ConflictResolver = (_path, versions) =>
  mergeTexts(...versions, { labels: { ours: "", base: "", theirs: "" }, favor: "ours" }).data;
