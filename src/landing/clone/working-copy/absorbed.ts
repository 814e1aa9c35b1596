/** Tells whether a clone's work already has the changes of another commit or of a stash. It writes nothing. */
import { join } from "node:path";
import { attempt } from "../../../errors.ts";
import { commitsBetween } from "../../../git/history/history.ts";
import { readIndex } from "../../../git/index/index-file.ts";
import { expandTree } from "../../../git/index/tree-leaves.ts";
import { writeTree } from "../../../git/index/write-tree.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { stageWorkTree } from "../../../git/worktree/stage.ts";
import { headTree } from "../../../git/worktree/status.ts";
import { rewrittenCommits } from "../../integrate/provenance/reflog.ts";
import { commitGraph } from "../../../merge/graph.ts";
import { mergeCommits } from "../../../merge/merge-commits.ts";
import { mergeTrees, type TreeMerge } from "../../../merge/merge-trees.ts";
import { overlay } from "../../../merge/overlay.ts";

/** Each costs a merge. */
const MAX_COMMITS = 50;

/** Both answer false if the clone cannot be read or merged. */
export interface Absorbed {
  /** Whether the work has amended or rebased this commit, or merging it would change nothing. */
  hasCommit(commit: Oid): boolean;
  /** Whether applying this stash, with its untracked files, would change nothing. */
  hasStash(stash: Oid): boolean;
}

/** The work is the clone's files and `tips`. Their earlier commits count too, because later ones may edit the same lines. */
export function absorbedBy(clone: Repository, tips: readonly Oid[]): Absorbed {
  const db = overlay(clone.objects);
  const graph = commitGraph(db);
  const present = tips.filter((tip) => db.has(tip));
  let files: Oid | undefined;

  function commitOfFiles(): Oid {
    const index = readIndex(join(clone.gitDir, "index"), clone.objects);
    const { entries } = stageWorkTree(clone, clone.workTree!, index, { objects: db });
    const { oid } = writeTree(db, entries, expandTree(db, headTree(clone)));
    return graph.addVirtual(oid!, [clone.head().oid!]);
  }

  function changesNothing(other: Oid, mergeInto: (state: Oid) => TreeMerge): boolean {
    const commits = new Set(present.flatMap((tip) => commitsBetween(db, other, tip)));
    files ??= commitOfFiles();
    return [files, ...present, ...[...commits].slice(0, MAX_COMMITS)].some((state) => {
      const { clean, tree } = mergeInto(state);
      return clean && tree === graph.tree(state);
    });
  }

  function hasCommit(commit: Oid): boolean {
    return present.some((tip) => rewrittenCommits(clone, tip, null).has(commit)) ||
      changesNothing(commit, (state) => mergeCommits(db, state, commit, { graph }));
  }

  function hasStash(stash: Oid): boolean {
    const [base, _index, untracked] = graph.get(stash).parents;
    const hasChanges = (from: Oid, to: Oid): boolean =>
      changesNothing(stash, (state) => mergeTrees(db, from, graph.tree(state), graph.tree(to)));
    return hasChanges(graph.tree(base!), stash) &&
      (untracked === undefined || hasChanges(clone.objects.format.emptyTree, untracked));
  }

  return {
    hasCommit: (commit) => attempt(() => hasCommit(commit)) ?? false,
    hasStash: (stash) => attempt(() => hasStash(stash)) ?? false,
  };
}
