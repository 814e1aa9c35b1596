/**
 * Applies a candidate's own changes to another commit, and leaves out the rest.
 *
 *   ──A───L───T           branch            ──A───L───T───D'
 *          \                          ─▶
 *           C'───D        C' is a copy
 *
 * Commits are picked one by one, and so keep their fingerprints. From the first conflict or merge that was resolved by
 * hand, the rest is applied together, so that no resolution is lost and the conflicts come in one round.
 */
import { commitInfo, type CommitReader, isAncestor } from "../../../git/history/history.ts";
import { serializeCommit } from "../../../git/objects/commit.ts";
import { asBuffer } from "../../../git/objects/oid.ts";
import { isFileMode } from "../../../git/objects/tree.ts";
import type { Oid } from "../../../git/types.ts";
import type { Version } from "../../../merge/entry.ts";
import { mergeCommits } from "../../../merge/merge-commits.ts";
import { mergeTrees, type TreeMerge } from "../../../merge/merge-trees.ts";
import { type Overlay, overlay } from "../../../merge/overlay.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import type { MergeOptions } from "../../../merge/types.ts";
import { changedPaths, mergeOptionsAt, parentsOf, summaryOf, treeBefore } from "./commits.ts";
import { withRewrites } from "./landed.ts";
import type { Amend } from "./originals.ts";
import type { Classified, Provenance } from "./survey.ts";
import { withPathsOf } from "./tree-edit.ts";
import { correctedMerge, type Merged } from "./wrong-merge.ts";

/** A commit to be made. */
export interface Step {
  readonly tree: Oid;
  /** The commits whose changes it has. */
  readonly sources: readonly Classified[];
}

/** If it is not clean, the tree of its last step has the conflict markers. */
export interface Replay extends Merged {
  readonly steps: readonly Step[];
  /** Holds the new trees and blobs. */
  readonly objects: Overlay;
}

export interface ReplayOptions {
  /** Default: the tip. */
  readonly onto?: Oid;
  /** Leave out the commits of waiting tickets too. */
  readonly withoutWaiting?: boolean;
  /** Make the own changes "ours", as in a merge in the clone. */
  readonly isInClone?: boolean;
  /** Default: those of a lander. */
  readonly merge?: MergeOptions;
}

/** Whether a commit has only changes that landed, were removed or were set aside. */
export const hasNothingNew = ({ kind, original }: Classified): boolean =>
  kind === "copy" || kind === "set-aside" || kind === "removed" && original === undefined;

const unchanged = (tree: Oid): Merged => ({ clean: true, tree, conflicts: [], stages: [] });

/** @throws `object-missing`, `unrelated-histories` */
export function replay(
  reader: CommitReader,
  { tip, head, rewrites, commits }: Provenance,
  { onto = tip, withoutWaiting, isInClone, merge = mergeOptionsAt(reader, tip) }: ReplayOptions =
    {},
): Replay {
  const objects = overlay(withRewrites(reader, rewrites));
  const treeOf = (commit: Oid): Oid => summaryOf(objects, commit).tree;
  const isLeftOut = (commit: Classified): boolean =>
    hasNothingNew(commit) || withoutWaiting === true && commit.kind === "waiting";
  const sides = (branch: Oid, own: Oid): [Oid, Oid] => isInClone ? [own, branch] : [branch, own];
  const hasOneParent = ({ oid }: Classified): boolean => parentsOf(objects, oid).length < 2;
  const corrected = ({ oid, kind }: Classified): Merged | null =>
    kind === "wrong-merge" ? correctedMerge(reader, objects, oid) : null;

  /** For each merge whose resolution is not needed, its other edits. An amended merge counts as the amend alone. */
  const mergeEdits = new Map<Classified, [Oid, Oid]>();
  const resolutions = new Set<Classified>();
  const ownPaths = new Set<string>();
  for (const commit of commits.filter((one) => !isLeftOut(one))) {
    if (hasOneParent(commit) || commit.original !== undefined) {
      for (const path of changedPaths(objects, commit.oid)) ownPaths.add(path);
      continue;
    }
    const after = corrected(commit)?.tree ?? treeOf(commit.oid);
    const before = beforeEdits(objects, commit.oid, after, ownPaths, merge);
    if (before === null) resolutions.add(commit);
    else mergeEdits.set(commit, [before, after]);
  }
  const changesOf = (commit: Classified): [Oid, Oid][] =>
    mergeEdits.has(commit) ? [mergeEdits.get(commit)!] : ownChanges(objects, commit, merge);
  const pick = (commit: Classified, start: Merged): Merged =>
    changesOf(commit).reduce(
      (result, [from, to]) =>
        followedBy(result, mergeTrees(objects, from, ...sides(result.tree, to), merge)),
      start,
    );

  /** Applies the commits from `first` on to `tree`, which has the earlier ones. */
  function together(first: number, tree: Oid): Merged {
    const merged = [onto, ...commits.slice(0, first).map(({ oid }) => oid)];
    let result = unchanged(tree);
    function mergeUpTo(commit: Oid): void {
      if (merged.some((oid) => isAncestor(objects, commit, oid))) return;
      const soFar = scratchCommit(objects, result.tree, merged);
      result = followedBy(result, mergeCommits(objects, ...sides(soFar, commit), merge));
      merged.push(commit);
    }
    const foreign = commits.filter((one) => isLeftOut(one) || one.original !== undefined);
    for (const commit of commits.slice(first).filter((one) => foreign.includes(one))) {
      parentsOf(objects, commit.oid).forEach(mergeUpTo);
      if (!isLeftOut(commit)) result = pick(commit, result);
      merged.push(commit.oid);
    }
    mergeUpTo(head);
    result = withPlainMerge(result, foreign);
    for (const commit of commits.slice(first)) {
      const right = corrected(commit);
      if (right === null) continue;
      const from = treeOf(commit.oid);
      const repaired = mergeTrees(objects, from, ...sides(result.tree, right.tree), merge);
      result = followedBy(followedBy(result, right), repaired);
    }
    return result;
  }

  /** Takes the conflicted files that no foreign commit changes from a plain merge, which keeps their resolutions. */
  function withPlainMerge(result: Merged, foreign: readonly Classified[]): Merged {
    if (result.clean) return result;
    const plain = mergeCommits(objects, ...sides(onto, head), { ...merge, allowUnrelated: true });
    const paths = new Set(result.stages.map(({ path }) => path));
    const exists = (tree: Oid, path: string) => treePaths(objects).at(tree, path).mode !== 0;
    for (const { oid } of [...foreign, ...commits.filter(({ kind }) => kind === "wrong-merge")]) {
      for (const path of changedPaths(objects, oid)) {
        // A rename may have taken the foreign change to any other path.
        if (exists(treeOf(oid), path) && !exists(plain.tree, path)) return result;
        paths.delete(path);
      }
    }
    if (paths.size === 0) return result;
    const choose = <T extends { path: string }>(old: readonly T[], wanted: readonly T[]): T[] => [
      ...old.filter(({ path }) => !paths.has(path)),
      ...wanted.filter(({ path }) => paths.has(path)),
    ];
    const conflicts = choose(result.conflicts, plain.conflicts);
    const tree = withPathsOf(objects, result.tree, plain.tree, paths);
    return {
      clean: conflicts.length === 0,
      tree,
      conflicts,
      stages: choose(result.stages, plain.stages),
    };
  }

  const steps: Step[] = [];
  let tree = treeOf(onto);
  for (const [index, commit] of commits.entries()) {
    if (isLeftOut(commit)) continue;
    const picked = resolutions.has(commit) ? null : pick(commit, unchanged(tree));
    if (!picked?.clean) {
      const result = together(index, tree);
      const sources = commits.slice(index).filter((one) => !isLeftOut(one));
      if (!result.clean || result.tree !== tree) steps.push({ tree: result.tree, sources });
      return { ...result, steps, objects };
    }
    if (picked.tree !== tree) steps.push({ tree: picked.tree, sources: [commit] });
    tree = picked.tree;
  }
  return { ...unchanged(tree), steps, objects };
}

/** A commit that exists only to be merged or examined. */
export function scratchCommit(
  objects: Overlay,
  tree: Oid,
  parents: readonly Oid[],
  subject = "",
): Oid {
  const time = Math.max(0, ...parents.map((oid) => commitInfo(objects, oid).time)) + 1;
  const author = `agentq <agentq@localhost> ${time} +0000`;
  const fields = { tree, parents, author, committer: author, message: `${subject}\n` };
  return objects.write("commit", serializeCommit(fields));
}

/** The later merge, with the conflicts of both. */
function followedBy(earlier: Merged, later: Merged): Merged {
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
  const treeOf = (oid: Oid): Oid => summaryOf(objects, oid).tree;
  const { tree, stages } = amends.reduce(
    (result, amend) =>
      followedBy(
        result,
        mergeTrees(objects, treeOf(amend.old), result.tree, treeOf(amend.new), options),
      ),
    unchanged(treeBefore(objects, commit)),
  );
  const paths = new Set(changedPaths(objects, original));
  for (const { path } of stages) paths.delete(path);
  return withPathsOf(objects, treeOf(commit), tree, paths);
}

/**
 * The tree of a merge before any edits outside its conflicts. Null if its resolution holds own work: it is in one of
 * `ownPaths`, or has lines that neither side had.
 */
function beforeEdits(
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
function ownChanges(objects: Overlay, commit: Classified, options: MergeOptions): [Oid, Oid][] {
  const { oid, original, amends = [], isCombined } = commit;
  const treeOf = (commit: Oid): Oid => summaryOf(objects, commit).tree;
  const [before, after] = [treeBefore(objects, oid), treeOf(oid)];
  if (original === undefined) return [[before, after]];
  if (commit.isOnOriginal) {
    return [[before, withOnlyAmends(objects, original, oid, amends, options)]];
  }
  const { tree, stages } = rebased(objects, original, oid, options);
  // Resolving the conflict of a landed commit is not new work, but an amend of the same file is.
  if (stages.length > 0 && amends.length > 0 && !isCombined) {
    return amends.map((amend) => [treeOf(amend.old), treeOf(amend.new)]);
  }
  const conflicted = new Set(stages.map(({ path }) => path));
  return [[withPathsOf(objects, tree, isCombined ? before : after, conflicted), after]];
}
