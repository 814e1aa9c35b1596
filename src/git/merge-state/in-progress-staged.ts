/** Detects a half-written merge that a user has staged or committed by accident. */
import { newEntry } from "../checkout/checkout-plan.ts";
import { UNKNOWN_STAT } from "../index/file-stat.ts";
import type { IndexEntry } from "../index/index-format.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import { parentOf } from "../worktree/work-tree.ts";

export const byPath = <T extends TreeLeaf>(leaves: readonly T[]): Map<string, T> =>
  new Map(leaves.map((leaf) => [leaf.path, leaf]));

const isSame = (a?: TreeLeaf, b?: TreeLeaf): boolean => a?.oid === b?.oid && a?.mode === b?.mode;

/** Returns the paths that the merge changes and for which `nowLeaves` has the merged version. */
export function takenFromMerge(
  nowLeaves: readonly TreeLeaf[],
  headLeaves: readonly TreeLeaf[],
  mergedLeaves: readonly TreeLeaf[],
): Set<string> {
  const [now, head, merged] = [byPath(nowLeaves), byPath(headLeaves), byPath(mergedLeaves)];
  return new Set(
    [...head.keys(), ...merged.keys()].filter((path) =>
      !isSame(head.get(path), merged.get(path)) && isSame(now.get(path), merged.get(path))
    ),
  );
}

/** Resets `paths` to HEAD's versions. Returns null if that would make one path both a file and a directory. */
export function unstaged(
  entries: readonly IndexEntry[],
  head: readonly TreeLeaf[],
  paths: ReadonlySet<string>,
): IndexEntry[] | null {
  const all = [
    ...entries.filter(({ path }) => !paths.has(path)),
    ...head.filter(({ path }) => paths.has(path)).map((leaf) => newEntry(leaf, UNKNOWN_STAT)),
  ];
  const files = byPath(all);
  for (const { path } of all) {
    for (let up = parentOf(path); up !== ""; up = parentOf(up)) if (files.has(up)) return null;
  }
  return all.sort((a, b) => a.path < b.path ? -1 : 1);
}

/** Returns HEAD's files as index entries, reusing the existing entry for each unchanged file. */
export function headEntries(
  entries: readonly IndexEntry[],
  head: readonly TreeLeaf[],
): IndexEntry[] {
  const known = byPath(entries);
  return head.map((leaf) => {
    const entry = known.get(leaf.path);
    return entry && isSame(entry, leaf) ? entry : newEntry(leaf, UNKNOWN_STAT);
  });
}
