/** Plans a checkout by comparing the new tree with the old index, and the index with the files. */
import { compareFile, type FileComparison } from "../worktree/file-compare.ts";
import { type StatData, UNKNOWN_STAT } from "../index/file-stat.ts";
import type { IndexEntry } from "../index/index-format.ts";
import { unsafePath } from "../paths/path-safety.ts";
import type { SparseMatcher } from "../paths/sparse.ts";
import { isGitlinkMode } from "../objects/tree.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import type { WorkTree } from "../worktree/work-tree.ts";

export interface CheckoutPlan {
  readonly entries: (IndexEntry | null)[];
  /** Positions of the leaves that must be written. `entries` is null at these positions. */
  readonly writes: number[];
  /** Paths to remove, unless they are now directories. */
  readonly removals: string[];
  /** Submodules. */
  readonly gitlinks: Set<string>;
  /** Paths outside the sparse checkout, which must not exist on disk. */
  readonly outside: Set<string>;
  /** The number of entries that are reused because their files are already correct. */
  kept: number;
}

/**
 * @param old the index's entries, at most one of stage 0 for a path
 * @param leaves the new tree
 * @param convertedAlike false for paths whose conversion changed with the attributes or settings. Their stat data does
 *   not prove that the file is correct.
 */
export async function planCheckout(
  context: FileComparison,
  old: readonly IndexEntry[],
  leaves: readonly TreeLeaf[],
  belongs: SparseMatcher | null,
  convertedAlike: (path: string) => boolean,
  pause: () => Promise<void> | undefined,
): Promise<CheckoutPlan> {
  const plan: CheckoutPlan = {
    entries: [],
    writes: [],
    removals: [],
    gitlinks: new Set(),
    outside: new Set(),
    kept: 0,
  };
  const unproven = { ...context, timestamp: null };
  let j = 0;
  for (const leaf of leaves) {
    // Remove the paths that are in the index but not in the tree, except submodules and unsafe paths.
    for (; j < old.length && old[j]!.path < leaf.path; j++) {
      drop(plan, old[j]!);
    }
    let before: IndexEntry | null = null;
    for (; old[j]?.path === leaf.path; j++) {
      if (old[j]!.stage === 0) before = old[j]!;
    }
    if (isGitlinkMode(leaf.mode)) {
      plan.gitlinks.add(leaf.path);
      plan.entries.push(newEntry(leaf, UNKNOWN_STAT));
    } else if (belongs !== null && !belongs(leaf.path)) {
      plan.outside.add(leaf.path);
      plan.removals.push(leaf.path);
      plan.entries.push({ ...newEntry(leaf, UNKNOWN_STAT), skipWorktree: true });
    } else {
      const kept = keptEntry(convertedAlike(leaf.path) ? context : unproven, leaf, before);
      if (kept === null) plan.writes.push(plan.entries.length);
      else plan.kept++;
      plan.entries.push(kept);
      const waiting = pause();
      if (waiting) await waiting;
    }
  }
  for (; j < old.length; j++) drop(plan, old[j]!);
  return plan;
}

/** Plans to write the kept files that are gone. The cleanup removes a file that the disk lists under another spelling. */
export function replanMissing(files: WorkTree, plan: CheckoutPlan): void {
  plan.entries.forEach((entry, at) => {
    if (entry === null || entry.skipWorktree || isGitlinkMode(entry.mode)) return;
    if (files.glance(entry.path) !== null) return;
    plan.entries[at] = null;
    plan.writes.push(at);
    plan.kept--;
  });
}

function drop(plan: CheckoutPlan, entry: IndexEntry): void {
  if (isGitlinkMode(entry.mode) || unsafePath(entry.path, entry.mode) !== null) return;
  if (plan.removals.at(-1) !== entry.path) plan.removals.push(entry.path);
}

/** Returns the entry to keep if the file already matches the leaf, or else null. */
function keptEntry(
  context: FileComparison,
  leaf: TreeLeaf,
  before: IndexEntry | null,
): IndexEntry | null {
  if (before === null || before.oid !== leaf.oid || before.mode !== leaf.mode) return null;
  if (before.skipWorktree || before.intentToAdd) return null;
  const compared = compareFile(context, before);
  if (compared.state !== "same") return null;
  if (compared.stat === null && !before.assumeValid) return before;
  return { ...before, assumeValid: false, stat: compared.stat ?? before.stat };
}

export function newEntry(leaf: TreeLeaf, stat: StatData): IndexEntry {
  return {
    path: leaf.path,
    stage: 0,
    mode: leaf.mode,
    oid: leaf.oid,
    stat,
    assumeValid: false,
    skipWorktree: false,
    intentToAdd: false,
  };
}
