/**
 * Abandons a merge in progress. The files are restored first, then the index, and MERGE_HEAD is removed last, so an
 * interrupted abort can simply be run again.
 */
import { join } from "node:path";
import { spell } from "../../advice/spell.ts";
import { AgentqError } from "../../errors.ts";
import { writingTo } from "../../platform/fs/durable.ts";
import { mkdirSync } from "node:fs";
import { newEntry } from "../checkout/checkout-plan.ts";
import { UNKNOWN_STAT } from "../index/file-stat.ts";
import { lockIndex, readIndex } from "../index/index-file.ts";
import { expandTree, type TreeLeaf } from "../index/tree-leaves.ts";
import { changedLeaves } from "../index/write-tree.ts";
import { refuseMissing } from "../objects/missing-blobs.ts";
import { quotePath } from "../paths/path-quote.ts";
import { sparseMatcher } from "../paths/sparse.ts";
import type { Repository } from "../repository/repository.ts";
import { compareFile } from "../worktree/file-compare.ts";
import { withoutRacyStat } from "../worktree/stage.ts";
import { fileComparison, headTree } from "../worktree/status.ts";
import { openWorkTree, parentOf } from "../worktree/work-tree.ts";
import { applyChanges, unfinishedPath } from "./in-progress-apply.ts";
import { unwritableFiles } from "./in-progress-entries.ts";
import { makeWriters } from "./in-progress-journal.ts";
import { type FileChange, findLosses } from "./in-progress-plan.ts";
import { noteExposedFiles } from "./local-content.ts";
import { clearMergeState, readAdopted } from "./merge-state.ts";
import { byPath } from "./in-progress-staged.ts";

/** Fixed, so that a second run finds the temporary files of an interrupted one. */
const NONCE = "0".repeat(16);

/**
 * Restores HEAD's version of every path that the merge changed. Other edits and untracked files stay.
 * @returns the directory with copies of the restored files that had been edited, or null if there were none
 * @throws `work-tree-dirty`, `filter-unavailable`, `index-locked`, `object-missing`, `io-error`
 */
export async function abortMerge(repository: Repository, workTree: string): Promise<string | null> {
  const { gitDir, objects } = repository;
  const lock = lockIndex(join(gitDir, "index"), repository);
  try {
    const index = readIndex(join(gitDir, "index"), objects);
    const head = expandTree(objects, headTree(repository));
    const autoMerge = repository.refs.get("AUTO_MERGE");
    const merged = byPath(
      autoMerge !== null && objects.has(autoMerge)
        ? expandTree(objects, autoMerge).leaves
        : index.entries.filter(({ stage }) => stage === 0),
    );
    // A mode of 0 makes an unmerged path differ from HEAD, whatever its stages hold.
    const staged = byPath(
      index.entries.map((entry) => entry.stage > 0 ? { ...entry, mode: 0 } : entry),
    );
    const old = byPath(index.entries);
    const context = fileComparison(repository, workTree, index);
    const { files } = context;
    const holds = (leaf: TreeLeaf | null | undefined) =>
      leaf && compareFile(context, newEntry(leaf, UNKNOWN_STAT)).state === "same";
    const belongs = sparseMatcher(repository);
    const changes: FileChange[] = [];
    const edited: string[] = [];
    const restored = changedLeaves([...staged.values()], head.leaves);
    const adopted = new Set(readAdopted(gitDir));
    for (const { path, after } of restored) {
      if (after === null && adopted.has(path)) continue;
      const isFile = files.lstat(path)?.isDirectory() === false;
      if (isFile && !holds(merged.get(path)) && !holds(after)) edited.push(path);
      const before = isFile || after === null
        ? old.get(path) ?? newEntry(after!, UNKNOWN_STAT)
        : null;
      changes.push({ path, before, after: belongs?.(path) === false ? null : after });
    }
    const blocked = findLosses(context, changes).find(({ untracked }) => untracked);
    if (blocked !== undefined) {
      const message = `Cannot abort the merge: ${quotePath(blocked.path)} is in the way.`;
      throw new AgentqError("work-tree-dirty", message, {
        hint: `Move it elsewhere, then run ${spell("sync", { abort: true })} again.`,
      });
    }
    refuseMissing(repository, changes.flatMap(({ after }) => after ?? []), objects);
    const writer = makeWriters(repository, workTree, NONCE, [], head.leaves).after;
    const unwritable = unwritableFiles(repository.config, writer, changes);
    if (unwritable !== null) {
      throw new AgentqError("filter-unavailable", unwritable.message, {
        hint: "Run git merge --abort instead.",
      });
    }

    const backup = edited.length === 0 ? null : join(gitDir, "agentq-aborted", `${Date.now()}`);
    if (backup !== null) {
      writingTo(backup, () => mkdirSync(backup, { recursive: true }));
      const copies = openWorkTree(backup);
      for (const path of edited) {
        if (files.lstat(path)!.isSymbolicLink()) copies.createLink(path, files.readLink(path));
        else copies.createFile(path, files.readFile(path), false);
      }
    }
    noteExposedFiles(repository, workTree, index.entries, changes);
    for (const { path } of changes) files.remove(unfinishedPath(parentOf(path), NONCE));
    const stats = await applyChanges(writer, changes, () => undefined, () => {});
    const paths = new Set(restored.map(({ path }) => path));
    const entries = head.leaves.map((leaf) =>
      paths.has(leaf.path)
        ? {
          ...newEntry(leaf, stats.get(leaf.path) ?? UNKNOWN_STAT),
          skipWorktree: belongs?.(leaf.path) === false,
        }
        : withoutRacyStat(old.get(leaf.path)!, index.timestamp)
    );
    lock.commit({ entries, cacheTree: head.cacheTree }, { sync: true });
    clearMergeState(repository);
    return backup;
  } finally {
    lock.release();
  }
}
