/** A task's own change: what its head has beyond its parent and the branch. A `sync` or a pull adds nothing to it. */
import { type CommitReader, commitsBetween, mergeBases } from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import { mergeCommits } from "../../../merge/merge-commits.ts";
import { type Overlay, overlay } from "../../../merge/overlay.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { mergeOptionsAt, parentsOf, summaryOf } from "../../integrate/provenance/commits.ts";
import { newCommits, type Rewrites, withRewrites } from "../../integrate/provenance/landed.ts";
import type { Task } from "./task.ts";

/** The squashes and rebases that the tasks have landed as, and those of the tickets that their resolutions merge. */
export function rewritesOf(objects: CommitReader, tasks: readonly Task[]): Rewrites {
  return new Map(
    tasks.flatMap(({ tickets }) => tickets).flatMap((one) => [one, ...one.merged ?? []]).flatMap((
      { landed, candidate },
    ) =>
      landed && landed !== candidate && objects.has(candidate) ? [[landed, candidate] as const] : []
    ),
  );
}

/** A scratch view of the clone, in which the landed tasks count as merged into the branch. */
export const taskHistory = (objects: CommitReader, tasks: readonly Task[]): Overlay =>
  overlay(withRewrites(objects, rewritesOf(objects, tasks)));

export interface OwnChange {
  /** The tree of the parent, merged with the commit of the branch that the head holds. It may exist only in the overlay. */
  readonly from: Oid;
  readonly to: Oid;
  /** False if that merge has conflicts. `from` then has their markers, and the change includes their resolution. */
  readonly clean: boolean;
  /** The task's commits, with its merges, parents first. */
  readonly commits: readonly Oid[];
}

/**
 * @param history see {@link taskHistory}
 * @param tip the newest commit of the task's branch that the clone has
 * @throws `object-missing`, `unrelated-histories`
 */
export function ownChange(
  history: Overlay,
  { base, head }: Pick<Task, "base" | "head">,
  tip: Oid,
): OwnChange {
  const below = new Set(base === null ? [] : commitsBetween(history, tip, base));
  const [fork = tip] = mergeBases(history, tip, head);
  const { tree, clean } = mergeCommits(history, base ?? fork, fork, mergeOptionsAt(history, tip));
  const commits = newCommits(history, tip, head).filter((oid) => !below.has(oid));
  return { from: tree, to: summaryOf(history, head).tree, clean, commits };
}

/** The tree that a merge would have by itself, and the paths without a conflict in which its author changed that. */
export function editsInMerge(history: Overlay, merge: Oid): { automatic: Oid; paths: string[] } {
  const [ours, theirs] = parentsOf(history, merge);
  const { tree, conflicts, stages } = mergeCommits(
    history,
    ours!,
    theirs!,
    mergeOptionsAt(history, theirs!),
  );
  const conflicted = new Set([...conflicts, ...stages].map(({ path }) => path));
  const changed = treePaths(history).differences(tree, summaryOf(history, merge).tree);
  return {
    automatic: tree,
    paths: changed.map(({ path }) => path).filter((path) => !conflicted.has(path)),
  };
}
