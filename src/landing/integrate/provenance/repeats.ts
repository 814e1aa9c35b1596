/** Recognizes a refused commit that was made again without a trace in the reflog. */
import { mergeBases } from "../../../git/history/history.ts";
import { treeOf } from "../../../git/objects/commit.ts";
import { isFileMode } from "../../../git/objects/tree.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { listedPaths } from "../../../merge/listed-paths.ts";

const MAX_FILES = 200;
const MAX_FILE_BYTES = 2 ** 20;

/**
 * True if the candidate makes at least half of the changes of `earlier`. A squash, a cherry-pick and a reset leave no
 * trace that tells them from new work, so their content is compared: the added lines, or else the removed ones.
 * @param below the commit that `earlier` is stacked on. Its changes do not count, since every task above it has them.
 *   Default: the last commit that the two share.
 */
export async function repeatsChanges(
  { objects }: Repository,
  candidate: Oid,
  earlier: Oid,
  upstream: Oid,
  below: Oid | null = null,
): Promise<boolean> {
  const { openFiles } = await import("../../../merge/gate/files.ts");
  const { overlay } = await import("../../../merge/overlay.ts");
  const { trees } = openFiles(overlay(objects));
  const linesOf = (tree: Oid, path: string): Set<string> => {
    const { mode, oid } = trees.at(tree, path);
    if (mode === 0) return new Set();
    if (!isFileMode(mode) || objects.stat(oid).size > MAX_FILE_BYTES) return new Set([oid]);
    const lines = new TextDecoder("latin1").decode(objects.read(oid).data).split("\n");
    // Empty lines and lone brackets appear in every change.
    return new Set(lines.map((line) => line.trim()).filter((line) => /[\w\x80-\uffff]/.test(line)));
  };
  const changeOf = (commit: Oid) => {
    const [base = commit] = mergeBases(objects, upstream, commit);
    const [before, after] = [treeOf(objects, base), treeOf(objects, commit)];
    return { before, after, paths: listedPaths(objects, before, after) };
  };
  const [old, now] = [changeOf(earlier), changeOf(candidate)];
  const parent = changeOf(below ?? mergeBases(objects, candidate, earlier)[0] ?? earlier);
  const changed = new Set(now.paths);
  if (!old.paths.some((path) => changed.has(path))) return false;
  for (const [from, to] of [["before", "after"], ["after", "before"]] as const) {
    let [total, repeated] = [0, 0];
    for (const path of old.paths.slice(0, MAX_FILES)) {
      const [all, made, inherited] = [old, now, parent].map((one) => {
        const known = linesOf(one[from], path);
        return new Set([...linesOf(one[to], path)].filter((line) => !known.has(line)));
      });
      const wanted = [...all!].filter((line) => !inherited!.has(line));
      total += wanted.length;
      repeated += wanted.filter((line) => made!.has(line)).length;
    }
    if (total > 0) return repeated * 2 >= total;
  }
  return false;
}
