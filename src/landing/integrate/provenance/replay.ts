/**
 * Applies a candidate's own changes to another commit, and leaves out the rest.
 *
 *   ──A───L───T           branch            ──A───L───T───D'
 *          \                          ─▶
 *           C'───D        C' is a copy
 *
 * Commits are picked one by one. One that has a conflict is applied together with the following ones, up to the merge
 * that resolved it. Without such a merge that is all the rest, so that the conflicts come in one round.
 */
import { commitInfo, type CommitReader, isAncestor } from "../../../git/history/history.ts";
import { serializeCommit } from "../../../git/objects/commit.ts";
import type { Oid } from "../../../git/types.ts";
import { mergeCommits } from "../../../merge/merge-commits.ts";
import { mergeTrees } from "../../../merge/merge-trees.ts";
import { type Overlay, overlay } from "../../../merge/overlay.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import type { MergeOptions } from "../../../merge/types.ts";
import { cachedTreeOf, changedPaths, mergeOptionsAt, parentsOf } from "./commits.ts";
import { withRewrites } from "./landed.ts";
import { beforeEdits, followedBy, ownChanges, unchanged } from "./own-changes.ts";
import type { Classified, Provenance } from "./survey.ts";
import { withPathsOf, withStage } from "./tree-edit.ts";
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
export const hasNothingNew = ({ kind, original, parts }: Classified): boolean =>
  kind === "copy" || kind === "set-aside" && parts === undefined ||
  kind === "removed" && original === undefined;

/** @throws `object-missing`, `unrelated-histories` */
export function replay(
  reader: CommitReader,
  { tip, rewrites, commits }: Provenance,
  { onto = tip, withoutWaiting, isInClone, merge = mergeOptionsAt(reader, tip) }: ReplayOptions =
    {},
): Replay {
  const objects = overlay(withRewrites(reader, rewrites));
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
    const after = corrected(commit)?.tree ?? cachedTreeOf(objects, commit.oid);
    const before = beforeEdits(objects, commit.oid, after, ownPaths, merge);
    if (before === null) resolutions.add(commit);
    else mergeEdits.set(commit, [before, after]);
  }
  const changesOf = (commit: Classified): [Oid, Oid][] =>
    mergeEdits.has(commit) ? [mergeEdits.get(commit)!] : ownChanges(objects, commit, merge);

  /**
   * Applies a further merge. If a file conflicts twice, its markers would nest, and one side would hold markers. The merge is
   * then applied to the own side alone, which gives one conflict with the branch.
   */
  function extend(result: Merged, mergeInto: (tree: Oid) => Merged): Merged {
    const later = mergeInto(result.tree);
    const nested = followedBy(result, later);
    const repeated = result.stages.filter(({ path }) =>
      later.stages.some((one) => one.path === path)
    );
    if (repeated.length === 0) return nested;
    const isRepeated = ({ path }: { readonly path: string }): boolean =>
      repeated.some((one) => one.path === path);
    const own = mergeInto(withStage(objects, result.tree, repeated, isInClone ? 2 : 3));
    if (own.stages.some(isRepeated)) return nested;
    const base = withStage(objects, own.tree, repeated, 1);
    const branch = withStage(objects, own.tree, repeated, isInClone ? 3 : 2);
    const single = mergeTrees(objects, base, ...sides(branch, own.tree), merge);
    // This only presents conflicts. It must not resolve one.
    const isStillOpen = repeated.every(({ path }) =>
      single.stages.some((one) => one.path === path)
    );
    return isStillOpen ? followedBy(followedBy(result, own), single) : nested;
  }
  const pick = (commit: Classified, start: Merged): Merged =>
    changesOf(commit).reduce(
      (result, [from, to]) =>
        extend(result, (tree) => mergeTrees(objects, from, ...sides(tree, to), merge)),
      start,
    );

  /** Applies the commits from `first` to `last` to `tree`, which has the earlier ones. */
  function together(first: number, last: number, tree: Oid): Merged {
    const [range, end] = [commits.slice(first, last + 1), commits[last]!.oid];
    const merged = [onto, ...commits.slice(0, first).map(({ oid }) => oid)];
    let result = unchanged(tree);
    function mergeUpTo(commit: Oid): void {
      if (merged.some((oid) => isAncestor(objects, commit, oid))) return;
      result = extend(
        result,
        (soFar) =>
          mergeCommits(objects, ...sides(scratchCommit(objects, soFar, merged), commit), merge),
      );
      merged.push(commit);
    }
    const foreign = commits.filter((one) =>
      isLeftOut(one) || one.original !== undefined || one.parts !== undefined
    );
    for (const commit of range.filter((one) => foreign.includes(one))) {
      parentsOf(objects, commit.oid).forEach(mergeUpTo);
      if (!isLeftOut(commit)) result = pick(commit, result);
      merged.push(commit.oid);
    }
    mergeUpTo(end);
    result = withPlainMerge(result, end, foreign);
    result = withoutForeignConflicts(result, range.filter((one) => !isLeftOut(one)), tree);
    for (const commit of range) {
      const right = corrected(commit);
      if (right === null) continue;
      const from = cachedTreeOf(objects, commit.oid);
      const repaired = mergeTrees(objects, from, ...sides(result.tree, right.tree), merge);
      result = followedBy(followedBy(result, right), repaired);
    }
    return result;
  }

  /** Takes the conflicted files that no foreign commit changes from a plain merge, which keeps their resolutions. */
  function withPlainMerge(result: Merged, end: Oid, foreign: readonly Classified[]): Merged {
    if (result.clean) return result;
    const plain = mergeCommits(objects, ...sides(onto, end), { ...merge, allowUnrelated: true });
    const paths = new Set(result.stages.map(({ path }) => path));
    const exists = (tree: Oid, path: string) => treePaths(objects).at(tree, path).mode !== 0;
    for (const { oid } of [...foreign, ...commits.filter(({ kind }) => kind === "wrong-merge")]) {
      for (const path of changedPaths(objects, oid)) {
        // A rename may have taken the foreign change to any other path.
        if (exists(cachedTreeOf(objects, oid), path) && !exists(plain.tree, path)) return result;
        paths.delete(path);
      }
    }
    return withFilesOf(result, plain, paths);
  }

  /** Settles the conflicts of left-out commits that the own ones, picked one by one, would neither meet nor change. */
  function withoutForeignConflicts(result: Merged, own: readonly Classified[], tree: Oid): Merged {
    const paths = new Set(
      result.stages.map(({ path }) => path).filter((path) => !ownPaths.has(path)),
    );
    if (paths.size === 0 || own.some((one) => resolutions.has(one) || one.kind !== "new")) {
      return result;
    }
    const picked = own.reduce((soFar, commit) => pick(commit, soFar), unchanged(tree));
    for (
      const { path } of [...picked.stages, ...treePaths(objects).differences(tree, picked.tree)]
    ) paths.delete(path);
    const settled = withFilesOf(result, picked, paths);
    // The agent still has to see the conflict that made a pick fail.
    return settled.clean ? result : settled;
  }

  function withFilesOf(result: Merged, other: Merged, paths: ReadonlySet<string>): Merged {
    if (paths.size === 0) return result;
    const choose = <T extends { path: string }>(old: readonly T[], wanted: readonly T[]): T[] => [
      ...old.filter(({ path }) => !paths.has(path)),
      ...wanted.filter(({ path }) => paths.has(path)),
    ];
    const conflicts = choose(result.conflicts, other.conflicts);
    const tree = withPathsOf(objects, result.tree, other.tree, paths);
    return {
      clean: conflicts.length === 0,
      tree,
      conflicts,
      stages: choose(result.stages, other.stages),
    };
  }

  /** Applies as few commits from `first` on as give a clean result. */
  function applyFrom(first: number, tree: Oid): { result: Merged; last: number } {
    const commit = commits[first]!;
    const picked = resolutions.has(commit) ? null : pick(commit, unchanged(tree));
    if (picked?.clean) return { result: picked, last: first };
    for (let last = first;; last++) {
      const [end, isFinal] = [commits[last]!, last === commits.length - 1];
      if (!isFinal && !(resolutions.has(end) && isAncestor(objects, commit.oid, end.oid))) continue;
      const result = together(first, last, tree);
      if (result.clean || isFinal) return { result, last };
    }
  }

  const steps: Step[] = [];
  let state = unchanged(cachedTreeOf(objects, onto));
  for (let index = 0; index < commits.length; index++) {
    if (isLeftOut(commits[index]!)) continue;
    const { result, last } = applyFrom(index, state.tree);
    const sources = commits.slice(index, last + 1).filter((one) => !isLeftOut(one));
    if (!result.clean || result.tree !== state.tree) steps.push({ tree: result.tree, sources });
    [state, index] = [result, last];
  }
  return { ...state, steps, objects };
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
