/** Finds what only the index says, and `git add -A` would undo: a removal by `git rm --cached`, and an executable bit. */
import type { IndexEntry } from "../../../git/index/index-format.ts";
import type { changedLeaves } from "../../../git/index/write-tree.ts";
import { MODE } from "../../../git/objects/tree.ts";

export interface Contradictions {
  /** The files whose removal is staged, although they exist and are not ignored. */
  readonly removals: readonly string[];
  /** The files that are executable in the index, but neither in HEAD nor in the work tree. */
  readonly executables: readonly string[];
}

/**
 * @param staged how the index differs from HEAD
 * @param work the entries that `git add -A` makes
 */
export function findContradictions(
  staged: ReturnType<typeof changedLeaves<IndexEntry>>,
  work: readonly IndexEntry[],
): Contradictions {
  const changes = new Map(staged.map((change) => [change.path, change]));
  const oldModes = new Map(staged.map(({ before }) => [before?.oid, before?.mode]));
  const removals: string[] = [];
  const executables: string[] = [];
  for (const { path, mode } of work) {
    const change = changes.get(path);
    if (change === undefined) continue;
    const { before, after } = change;
    if (after === null) removals.push(path);
    else if (after.mode === MODE.executable && mode === MODE.file) {
      // A moved file brings its mode along.
      const oldMode = before?.mode ?? oldModes.get(after.oid);
      if (oldMode !== MODE.executable) executables.push(path);
    }
  }
  return { removals, executables };
}
