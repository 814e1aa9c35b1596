/** Replaces files of a work tree whose current content is already stored. An interrupted call can be repeated. */
import { AgentqError } from "../../errors.ts";
import type { IndexFile } from "../index/index-file.ts";
import type { IndexEntry } from "../index/index-format.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import { refuseMissing } from "../objects/missing-blobs.ts";
import { listPaths } from "../paths/path-quote.ts";
import { unsafePath, unsafePathError } from "../paths/path-safety.ts";
import type { SparseMatcher } from "../paths/sparse.ts";
import type { Repository } from "../repository/repository.ts";
import { fileComparison } from "../worktree/status.ts";
import { randomBytes } from "../../platform/hash.ts";
import { applyChanges, ChangedMeanwhile, undoChanges, watchPaths } from "./in-progress-apply.ts";
import { mergedEntries, unwritableFiles } from "./in-progress-entries.ts";
import { makeWriters } from "./in-progress-journal.ts";
import { findLosses, planMerge } from "./in-progress-plan.ts";
import { refuseLinkedFolder } from "./linked-folder.ts";
import { type Fork, protectLocalContent } from "./local-content.ts";

export interface Replacement {
  /** Describes the files as they are now. It has no unmerged entries. */
  readonly current: IndexFile;
  readonly wanted: readonly TreeLeaf[];
  readonly sparse: SparseMatcher | null;
  readonly fork?: Fork;
  /** Names the temporary files, so that a recovery can remove them. */
  readonly nonce?: string;
  /** Called once nothing is in the way, before the first file changes. */
  readonly beforeWriting?: () => void;
}

/**
 * Returns the index entries of the new files, but does not write the index. A file that `current` does not describe
 * is never overwritten.
 * @throws `work-tree-dirty`, `filter-unavailable`, `unsafe-path`, `object-missing`, `io-error`
 */
export async function replaceFiles(
  repository: Repository,
  workTree: string,
  { current, wanted, sparse, fork, nonce = randomBytes(8).toString("hex"), beforeWriting }:
    Replacement,
): Promise<IndexEntry[]> {
  const plan = planMerge(current.entries, wanted, [], sparse);
  const written = plan.changes.flatMap(({ after }) => after ?? []);
  for (const { path, mode } of written) {
    const reason = unsafePath(path, mode);
    if (reason !== null) throw unsafePathError(path, reason);
  }
  const context = fileComparison(repository, workTree, current);
  const assertUntouched = watchPaths(context.files, plan.changes);
  const losses = findLosses(context, plan.changes);
  refuseLinkedFolder(repository, context.files, current.entries, losses);
  if (losses.length > 0) throw inTheWay(losses.map(({ path }) => path));
  refuseMissing(repository, written, repository.objects);
  const writers = makeWriters(repository, workTree, nonce, current.entries, wanted);
  const unwritable = unwritableFiles(repository.config, writers.after, plan.changes);
  if (unwritable !== null) {
    throw new AgentqError("filter-unavailable", unwritable.message, { hint: "Use git for this." });
  }
  protectLocalContent(repository, writers.before, current.entries, plan.changes, fork);
  beforeWriting?.();
  try {
    const stats = await applyChanges(writers.after, plan.changes, () => undefined, assertUntouched);
    return mergedEntries(current, wanted, [], plan, stats);
  } catch (error) {
    undoChanges(writers.before, writers.after, plan.changes);
    throw error instanceof ChangedMeanwhile ? inTheWay([error.path]) : error;
  }
}

function inTheWay(paths: readonly string[]): AgentqError {
  return new AgentqError("work-tree-dirty", `Unsaved files are in the way: ${listPaths(paths)}.`, {
    hint: "Move them elsewhere, then run the command again.",
  });
}
