/** Finds the files that a task would lack because `scrub` has taken them out of its commits. */
import { basename, join } from "node:path";
import { readIndex } from "../../../git/index/index-file.ts";
import { expandTree } from "../../../git/index/tree-leaves.ts";
import { treeOf } from "../../../git/objects/commit.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { headTree } from "../../../git/worktree/status.ts";
import { collectChanges } from "./changes.ts";
import { openWorkingCopy } from "./state.ts";
import { readMoves } from "../../integrate/provenance/moves.ts";
import { treePaths } from "../../../merge/tree-paths.ts";

/** Those that the agent has neither deleted, ignored nor made harmless, as byte strings. Bytecode does not count. */
export function keptAfterScrub(clone: Repository): string[] {
  const { objects, gitDir } = clone;
  const scrubbed = readMoves(clone).filter(({ is }) => is === "scrub")
    .map(({ old }) => treeOf(objects, old!));
  if (scrubbed.length === 0) return [];
  const { leftOut } = collectChanges(clone, openWorkingCopy(clone), {
    index: readIndex(join(gitDir, "index"), objects),
    committed: expandTree(objects, headTree(clone)).leaves,
    cautious: true,
    onBlob() {},
  });
  const trees = treePaths(objects);
  return leftOut.filter((path) =>
    basename(path) !== "__pycache__" && scrubbed.some((tree) => trees.at(tree, path).mode !== 0)
  );
}
