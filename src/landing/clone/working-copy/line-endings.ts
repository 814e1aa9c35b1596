/** Recognizes the files that another git has checked out with CRLF, as on a Windows host that shares its clone with a container. */
import type { IndexEntry } from "../../../git/index/index-format.ts";
import { changedLeaves } from "../../../git/index/write-tree.ts";
import { asBuffer } from "../../../git/objects/oid.ts";
import { isFileMode } from "../../../git/objects/tree.ts";
import type { ObjectReader } from "../../../git/types.ts";
import type { WorkTree } from "../../../git/worktree/work-tree.ts";

/**
 * The files that differ from the index only by CRLF, and still have the size that it has recorded.
 * @param work the entries that `git add -A` makes
 */
export function checkedOutWithCrlf(
  objects: ObjectReader,
  files: WorkTree,
  index: readonly IndexEntry[],
  work: readonly IndexEntry[],
): string[] {
  function isConverted({ path, oid, mode, stat: { size } }: IndexEntry): boolean {
    if (!isFileMode(mode) || files.glance(path)?.size !== size || !objects.has(oid)) return false;
    const stored = objects.stat(oid).size;
    // Carriage returns can at most double a file.
    if (size <= stored || size > 2 * stored) return false;
    const text = files.readFile(path).toString("latin1").replaceAll("\r\n", "\n");
    return text === asBuffer(objects.read(oid).data).toString("latin1");
  }
  const recorded = new Map(index.map((entry) => [entry.path, entry]));
  return changedLeaves(index, work)
    .filter(({ path, before, after }) =>
      before && after && before.oid !== after.oid && isConverted(recorded.get(path)!)
    )
    .map(({ path }) => path);
}
