/**
 * Starts again from the origin's branch.
 *
 *   store the work ─▶ a ref that keeps it ─▶ files ─▶ index ─▶ end the merge, if any ─▶ HEAD
 *
 * After a kill, the same command finishes the job. It never overwrites the ref of an earlier run.
 */
import { join } from "node:path";
import { isAncestor } from "../../git/history/history.ts";
import { lockIndex, readIndex } from "../../git/index/index-file.ts";
import { expandTree } from "../../git/index/tree-leaves.ts";
import { writeTree } from "../../git/index/write-tree.ts";
import { clearMergeState, writeRootRef } from "../../git/merge-state/merge-state.ts";
import { replaceFiles } from "../../git/merge-state/replace-files.ts";
import { parseCommit, serializeCommit } from "../../git/objects/commit.ts";
import { sparseMatcher } from "../../git/paths/sparse.ts";
import { updateRef } from "../../git/refs/ref-update.ts";
import { reflogTime } from "../../git/refs/reflog.ts";
import type { Repository } from "../../git/repository/repository.ts";
import type { Oid } from "../../git/types.ts";
import { headTree } from "../../git/worktree/status.ts";
import { collectChanges } from "./changes.ts";
import type { WorkingCopy } from "./state.ts";

/**
 * Moves HEAD and the files to `tip`. Ignored files and likely accidents, such as a new `.env`, stay where they are.
 * @returns in `saved`, the ref that holds the commits and edits; null if there were none
 * @throws `object-missing` with nothing changed, `work-tree-dirty`, `filter-unavailable`, `index-locked`
 */
export async function discardWork(
  repository: Repository,
  copy: WorkingCopy,
  tip: Oid,
  upstream: string,
): Promise<{ saved: string | null; warnings: string[] }> {
  const { gitDir, objects } = repository;
  const lock = lockIndex(join(gitDir, "index"), repository);
  try {
    const head = repository.head().oid;
    const index = readIndex(join(gitDir, "index"), objects);
    const base = expandTree(objects, headTree(repository), { known: index });
    const target = expandTree(objects, parseCommit(objects.read(tip).data, tip).tree);
    const options = { index, committed: base.leaves, cautious: true, discards: true };
    const { entries, warnings } = objects.batch(() => collectChanges(repository, copy, options));
    const work = objects.batch(() => {
      const tree = writeTree(objects, entries, base).oid!;
      if (tree === headTree(repository)) return head;
      const author = `agentq <agentq@localhost> ${reflogTime()}`;
      const parents = [...head === null ? [] : [head], ...copy.merging];
      const fields = { tree, parents, author, committer: author };
      return objects.write("commit", serializeCommit({ ...fields, message: "Uncommitted work\n" }));
    });
    const saved = work === null || isAncestor(objects, work, tip)
      ? null
      : `refs/agentq-discarded/${work.slice(0, 12)}`;
    const replaced = await replaceFiles(repository, copy.workTree, {
      current: { ...index, entries },
      wanted: target.leaves,
      sparse: sparseMatcher(repository),
      beforeWriting() {
        if (saved !== null) updateRef(repository, { ref: saved, new: work });
      },
    });
    lock.commit({ entries: replaced, cacheTree: target.cacheTree }, { sync: true });
    clearMergeState(repository);
    writeRootRef(repository, "ORIG_HEAD", head);
    const message = `reset: moving to ${upstream}`;
    updateRef(repository, { ref: "HEAD", old: head, new: tip, message });
    return { saved, warnings: [...warnings] };
  } finally {
    lock.release();
  }
}
