/** Lists the files that a task's own commits add or edit. */
import { readCommit, treeOf } from "../../../../git/objects/commit.ts";
import { formatOf } from "../../../../git/objects/object-format.ts";
import { isFileMode } from "../../../../git/objects/tree.ts";
import type { ObjectReader, Oid } from "../../../../git/types.ts";
import { listedDifferences } from "../../../../merge/listed-paths.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";

export interface ChangedFile {
  /** A byte string. */
  readonly path: string;
  /** The blob before the task. Null for a new file. */
  readonly before: Oid | null;
  readonly after: Oid;
}

/** It leaves out what a merge has brought, and content that has only moved. */
export function changedFiles(
  objects: ObjectReader,
  head: Oid,
  commits: readonly Oid[],
): ChangedFile[] {
  const originals = new Map<string, Oid | null>();
  for (const commit of commits) {
    const { tree, parents } = readCommit(objects, commit);
    if (parents.length > 1) continue;
    const base = parents[0] ? treeOf(objects, parents[0]) : formatOf(tree).emptyTree;
    for (const { path, left } of listedDifferences(objects, base, tree)) {
      if (!originals.has(path)) originals.set(path, isFileMode(left.mode) ? left.oid : null);
    }
  }
  const known = new Set(originals.values());
  const [trees, root] = [treePaths(objects), treeOf(objects, head)];
  return [...originals].flatMap(([path, before]) => {
    const { mode, oid } = trees.at(root, path);
    return isFileMode(mode) && !known.has(oid) ? { path, before, after: oid } : [];
  });
}
