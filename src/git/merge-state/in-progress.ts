/**
 * Leaves a merge in progress in a user's clone, as `git merge` does after a conflict: HEAD is unchanged, MERGE_HEAD is
 * set, the index has stages and the files have conflict markers. `git commit` finishes the merge, and
 * `git merge --abort` undoes it.
 *
 *   check: right HEAD? nothing in progress? clean? nothing in the way?  ── no ──▶ refuse, change nothing
 *     ─▶ lock the index
 *     ─▶ store the merged objects (synced)
 *     ─▶ journal `agentq-merge` (synced)     what is being done, so that the next run can undo it
 *     ─▶ files, each by a rename             ── failure ──▶ undone at once
 *     ─▶ index (synced, by a rename)
 *     ─▶ ORIG_HEAD, AUTO_MERGE, MERGE_MSG, MERGE_MODE, and last MERGE_HEAD
 *     ─▶ remove the journal
 *
 * A fast-forward or a clean merge takes the same steps, but moves HEAD instead of writing MERGE_HEAD.
 *
 * After a crash, the next run undoes the merge if the index was not yet replaced, and otherwise finishes it (see
 * in-progress-journal.ts). Nothing can be lost, because every replaced file is committed in HEAD.
 */
import { join } from "node:path";
import { AgentqError } from "../../errors.ts";
import { randomBytes } from "../../platform/hash.ts";
import { identicalFiles, withoutAdopted } from "./adopt.ts";
import { applyChanges, ChangedMeanwhile, undoChanges, watchPaths } from "./in-progress-apply.ts";
import { mergedEntries, unfiltered, unwritableFiles } from "./in-progress-entries.ts";
import {
  type Advance,
  dropJournal,
  finishMerge,
  makeWriters,
  recoverMerge,
  writeJournal,
} from "./in-progress-journal.ts";
import { findLosses, planMerge, type UnmergedEntry } from "./in-progress-plan.ts";
import { refuseLinkedFolder } from "./linked-folder.ts";
import { protectLocalContent } from "./local-content.ts";
import type { StatData } from "../index/file-stat.ts";
import { lockIndex, readIndex } from "../index/index-file.ts";
import { refuseMissing } from "../objects/missing-blobs.ts";
import { operationInProgress } from "./operation.ts";
import { pacer } from "../repository/pacer.ts";
import { refuseUnsafeName } from "../paths/path-safety.ts";
import { listPaths, quotePath } from "../paths/path-quote.ts";
import type { Repository } from "../repository/repository.ts";
import { withPresent } from "../index/sparse-index.ts";
import { sparseMatcher } from "../paths/sparse.ts";
import { fileComparison, filterDoubt, uncommittedChanges } from "../worktree/status.ts";
import { storeTree } from "../objects/tree-store.ts";
import { expandTree } from "../index/tree-leaves.ts";
import type { ObjectReader, Oid } from "../types.ts";
import { foldingOf, refuseCollisions } from "../worktree/spelling.ts";
import { openWorkTree } from "../worktree/work-tree.ts";

/** The part of a merge's result that is needed here; paths are byte strings. */
export interface UnfinishedMerge {
  /** Null on an unborn branch, which can only advance. */
  readonly ours: Oid | null;
  readonly theirs: Oid;
  readonly tree: Oid;
  readonly stages: readonly UnmergedEntry[];
  /** Whether the merge has no conflicts. By default this follows from `stages`, but some conflicts have none. */
  readonly clean?: boolean;
}

export interface LeaveOptions {
  /** The objects that the merge created. Default: the clone's own objects. */
  objects?: ObjectReader;
  /** The proposed commit message, without its list of conflicts. */
  message: string;
  /**
   * Moves HEAD to this commit of the merged tree instead of leaving a merge in progress. Edits to files that do not
   * change are allowed then.
   */
  advance?: Advance;
}

/** Why a merge was not left in progress. If an error was the reason, this is its code from errors.ts. */
export type NotLeft =
  | "no work tree"
  | "HEAD moved"
  | "operation in progress"
  | "uncommitted changes"
  | "untracked files"
  | "content filters"
  | "encodings"
  | AgentqError["code"];

export type LeaveOutcome =
  | {
    readonly left: true;
    /** Unmerged paths (byte strings), in order. */
    readonly conflicts: readonly string[];
    /** Written paths whose smudge filter was not run. */
    readonly unfiltered: readonly string[];
  }
  | {
    readonly left: false;
    readonly reason: NotLeft;
    /** A human-readable sentence, with paths escaped. */
    readonly message: string;
    readonly paths: readonly string[];
    /** The error, when `reason` is its code. */
    readonly cause?: AgentqError;
  };

const SHOWN = 20;

/**
 * Leaves `merge` in progress in the repository's work tree, or changes nothing and returns the reason. HEAD must be at
 * `merge.ours`. Uncommitted changes and untracked files, even ignored ones, are never overwritten. An untracked
 * file that the merge would write anyway becomes tracked.
 * @throws `object-missing` (nothing was changed)
 */
export async function leaveMergeInProgress(
  repository: Repository,
  merge: UnfinishedMerge,
  options: LeaveOptions,
): Promise<LeaveOutcome> {
  try {
    recoverMerge(repository);
    return await leave(repository, merge, options);
  } catch (error) {
    // The caller may fetch the missing objects and retry.
    if (!(error instanceof AgentqError) || error.code === "object-missing") throw error;
    // The lock blocks git too, so the user has to deal with it before following any other advice.
    const hint = error.code === "index-locked" ? ` ${error.hint}` : "";
    return {
      left: false,
      reason: error.code,
      message: error.message + hint,
      paths: [],
      cause: error,
    };
  }
}

function refused(reason: NotLeft, message: string, paths: readonly string[]): LeaveOutcome {
  return { left: false, reason, message, paths };
}

async function leave(
  repository: Repository,
  merge: UnfinishedMerge,
  options: LeaveOptions,
): Promise<LeaveOutcome> {
  const { workTree, gitDir, config } = repository;
  if (workTree === null) {
    return refused("no work tree", "The repository is bare: it has no files to merge in.", []);
  }
  const lock = lockIndex(join(gitDir, "index"), repository);
  try {
    const head = repository.head().oid;
    if (head !== merge.ours) {
      const now = head ?? "an unborn branch";
      return refused("HEAD moved", `HEAD is ${now} by now, not ${merge.ours}.`, []);
    }
    const running = operationInProgress(repository);
    if (running !== null) {
      const message = `A${
        running.named.slice(1)
      } is in progress. To abandon it, run ${running.abort}.`;
      return refused("operation in progress", message, []);
    }
    const changes = uncommittedChanges(repository, { limit: SHOWN, stagedOnly: !!options.advance });
    const dirty = changes.map(({ path }) => path);
    const doubt = filterDoubt(changes);
    if (doubt) return refused("content filters", `agentq ${doubt.message}.`, dirty);
    if (dirty.length > 0) {
      const message = `There are uncommitted changes: ${listPaths(dirty)}.`;
      return refused("uncommitted changes", message, dirty);
    }

    const source = options.objects ?? repository.objects;
    const index = withPresent(
      readIndex(join(gitDir, "index"), repository.objects),
      config.getBoolean("core.sparseCheckout") ? openWorkTree(workTree) : null,
    );
    const merged = expandTree(source, merge.tree, { known: index, check: refuseUnsafeName });
    const plan = planMerge(index.entries, merged.leaves, merge.stages, sparseMatcher(repository));
    const context = fileComparison(repository, workTree, index);
    const folding = foldingOf(workTree, config);
    if (folding) {
      const movedPaths = plan.changes.flatMap(({ path, before, after }) =>
        before && after ? [] : path
      );
      const moved = new Set(movedPaths);
      // Removing one of two paths that share a file would make the other look deleted.
      for (const leaves of [index.entries, merged.leaves]) {
        refuseCollisions(folding, leaves, (path) => moved.has(path));
      }
    }
    const assertUntouched = watchPaths(context.files, plan.changes);
    const conflicts = [...new Set(merge.stages.map(({ path }) => path))].sort();
    const nonce = randomBytes(8).toString("hex");
    const obstacles = findLosses(context, plan.changes);
    const occupied = new Set(obstacles.map(({ path }) => path));
    const adoptable = plan.changes.flatMap(({ path, before, after }) =>
      before === null && occupied.has(path) && !conflicts.includes(path) ? after ?? [] : []
    );
    let adopted = new Map<string, StatData>();
    if (adoptable.length > 0) {
      refuseMissing(repository, adoptable, source);
      const { after } = makeWriters(repository, workTree, nonce, [], merged.leaves, source);
      adopted = identicalFiles(after, adoptable);
    }
    const writes = withoutAdopted(plan.changes, adopted.keys());
    const losses = withoutAdopted(obstacles, adopted.keys());
    if (losses.length > 0) {
      refuseLinkedFolder(repository, context.files, index.entries, losses);
      const paths = losses.map(({ path }) => path);
      return losses[0]!.untracked
        ? refused("untracked files", `Untracked files are in the way: ${listPaths(paths)}.`, paths)
        : refused(
          "uncommitted changes",
          `Uncommitted changes would be overwritten: ${listPaths(paths)}.`,
          paths,
        );
    }

    refuseMissing(repository, plan.changes.flatMap(({ after }) => after ?? []), source);
    storeTree(
      repository.objects,
      source,
      merge.tree,
      merge.stages.map(({ oid, mode }) => ({ oid, mode })),
    );
    const journal = {
      v: 1 as const,
      nonce,
      ours: merge.ours,
      theirs: merge.theirs,
      tree: merge.tree,
      message: options.message,
      conflicts,
      ...(adopted.size > 0 && { adopted: [...adopted.keys()] }),
      ...(merge.clean !== undefined && { clean: merge.clean }),
      ...(options.advance && { advance: options.advance }),
    };
    writeJournal(repository, journal);
    const writers = makeWriters(repository, workTree, journal.nonce, index.entries, merged.leaves);
    const unwritable = unwritableFiles(config, writers.after, writes);
    if (unwritable !== null) {
      dropJournal(repository, journal);
      return { left: false, ...unwritable };
    }
    try {
      protectLocalContent(repository, writers.before, index.entries, writes);
      const stats = await applyChanges(writers.after, writes, pacer(), assertUntouched);
      for (const [path, stat] of adopted) stats.set(path, stat);
      const entries = mergedEntries(index, merged.leaves, merge.stages, plan, stats);
      const cacheTree = merge.stages.length === 0 ? merged.cacheTree : null;
      lock.commit({ entries, cacheTree }, { sync: true });
    } catch (error) {
      undoChanges(writers.before, writers.after, writes);
      dropJournal(repository, journal);
      if (!(error instanceof ChangedMeanwhile)) throw error;
      const message = `${quotePath(error.path)} was changed while the merge was being written.`;
      return refused("uncommitted changes", message, [error.path]);
    }
    finishMerge(repository, journal);
    dropJournal(repository, journal);
    return { left: true, conflicts, unfiltered: unfiltered(writers.after, plan) };
  } finally {
    lock.release();
  }
}
