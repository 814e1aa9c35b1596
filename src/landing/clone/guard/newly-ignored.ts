/** Finds the files that only a clone which is behind the branch would add. Paths are byte strings. */
import { orElse } from "../../../errors.ts";
import { mergeBases } from "../../../git/history/history.ts";
import { treeOf } from "../../../git/objects/commit.ts";
import { ignoreLookup, type IgnoreRules } from "../../../git/paths/ignore.ts";
import type { ObjectReader, Oid } from "../../../git/types.ts";
import { parentOf } from "../../../git/worktree/work-tree.ts";
import { treeFiles } from "../../../git/worktree/work-tree-settings.ts";

/**
 * Those of `paths` that `tip` has begun to ignore since `commit` left the branch. Whoever knew the rule, and removed it
 * or added a file by force, meant to.
 */
export function newlyIgnored(
  objects: ObjectReader,
  commit: Oid,
  tip: Oid,
  paths: readonly string[],
): string[] {
  // A shallow or partial clone may lack the rules.
  return orElse([], () => {
    const ignored = paths.filter(ignoresAt(objects, tip));
    if (ignored.length === 0) return [];
    const known = [commit, ...mergeBases(objects, commit, tip)].map((one) =>
      ignoresAt(objects, one)
    );
    return ignored.filter((path) => !known.some((ignores) => ignores(path)));
  }, "object-missing");
}

function ignoresAt(objects: ObjectReader, commit: Oid): (path: string) => boolean {
  const tree = treeOf(objects, commit);
  return fileTest(ignoreLookup({ files: treeFiles(objects, tree, ".gitignore") }));
}

/** Tests whether the rules ignore a file, or a folder above it. */
export function fileTest(rules: IgnoreRules): (path: string) => boolean {
  const isIgnored = (path: string, isDirectory: boolean): boolean =>
    path !== "" && (isIgnored(parentOf(path), true) || rules.ignores(path, isDirectory));
  return (path) => isIgnored(path, false);
}
