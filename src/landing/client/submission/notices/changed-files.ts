/** Lists the files that a task's own commits add or edit. */
import { parseCommit } from "../../../../git/objects/commit.ts";
import { formatOf } from "../../../../git/objects/object-format.ts";
import { isFileMode } from "../../../../git/objects/tree.ts";
import type { ObjectReader, Oid } from "../../../../git/types.ts";
import { listedDifferences } from "../../../../merge/listed-paths.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";
import { isLockFile } from "../../../../merge/gate/exemptions.ts";
import type { TaskClaim } from "../../../clone/tasks/claim.ts";
import { orElse } from "../../../clone/tasks/holdings.ts";

export interface ChangedFile {
  /** A byte string. */
  readonly path: string;
  /** The blob before the task. Null for a new file. */
  readonly before: Oid | null;
  readonly after: Oid;
}

/** Apart from lock files, no more files than this are listed, so that a large import is not read twice. */
const MAX_FILES = 1000;

export const treeOf = (objects: ObjectReader, commit: Oid): Oid =>
  parseCommit(objects.read(commit).data, commit).tree;

/** It leaves out what a merge has brought, and content that has only moved. */
export function changedFiles(objects: ObjectReader, { head, commits }: TaskClaim): ChangedFile[] {
  return orElse([], () => {
    const originals = new Map<string, Oid | null>();
    for (const commit of commits) {
      const { tree, parents } = parseCommit(objects.read(commit).data, commit);
      if (parents.length > 1) continue;
      const base = parents[0] ? treeOf(objects, parents[0]) : formatOf(tree).emptyTree;
      for (const { path, left } of listedDifferences(objects, base, tree)) {
        if (!originals.has(path)) originals.set(path, isFileMode(left.mode) ? left.oid : null);
      }
    }
    const known = new Set(originals.values());
    const [trees, root] = [treePaths(objects), treeOf(objects, head)];
    const files: ChangedFile[] = [];
    for (const [path, before] of originals) {
      if (files.length >= MAX_FILES && !isLockFile(path)) continue;
      const { mode, oid } = trees.at(root, path);
      if (isFileMode(mode) && !known.has(oid)) files.push({ path, before, after: oid });
    }
    return files;
  });
}
