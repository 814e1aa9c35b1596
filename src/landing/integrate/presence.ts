/** Finds out whether a tree has a change. It reads three trees and no history, so every kind of clone gets the same answer. */
import { asBuffer } from "../../git/objects/oid.ts";
import type { ObjectReader, Oid } from "../../git/types.ts";
import { isRegular } from "../../merge/entry.ts";
import { mergeTrees } from "../../merge/merge-trees.ts";
import { type Overlay, overlay } from "../../merge/overlay.ts";
import { treePaths } from "../../merge/tree-paths.ts";

export interface Presence {
  /**
   * True if making the change again would not alter the tree, and false if undoing it would not. Null if later work has
   * edited the same lines, or has undone only a part.
   */
  readonly isPresent: boolean | null;
  /** The changed paths that are exactly as they were before the change. */
  readonly undonePaths: readonly string[];
  /** The merges cannot tell, but the change's lines are there. That is too weak to overrule a recorded revert. */
  readonly hasAllLines?: boolean;
  /** The files were compared, and cannot tell. */
  readonly isAmbiguous?: boolean;
}

const MAX_TEXT_BYTES = 8 * 2 ** 20;

export const UNKNOWN_PRESENCE: Presence = { isPresent: null, undonePaths: [] };

/**
 * The merges ignore attributes, because `merge=union` or a driver can make any change look present.
 * @throws `object-missing`
 */
export function presenceIn(
  objects: ObjectReader,
  tree: Oid,
  { from, to }: { readonly from: Oid; readonly to: Oid },
): Presence {
  if (from === to) return UNKNOWN_PRESENCE;
  const scratch = overlay(objects);
  const redo = applyTo(scratch, tree, from, to);
  if (redo.isRedundant && redo.conflicts === 0) return { isPresent: true, undonePaths: [] };

  const changedIn = (other: Oid): string[] =>
    treePaths(scratch).differences(from, other).map(({ path }) => path);
  const [changed, stillChanged] = [changedIn(to), new Set(changedIn(tree))];
  const undo = applyTo(scratch, tree, to, from);
  // If every file conflicts, later work may only have reworded the lines.
  const isGone = undo.isRedundant && undo.conflicts < changed.length;
  return {
    isPresent: isGone ? false : null,
    undonePaths: changed.filter((path) => !stillChanged.has(path)),
    isAmbiguous: !isGone,
    hasAllLines: redo.isRedundant,
  };
}

/**
 * A change is redundant if merging it alters no file. A neighbouring entry of a changelog makes that file conflict
 * either way. There, the lines that the change adds must be present, and those that it removes absent.
 */
function applyTo(
  scratch: Overlay,
  tree: Oid,
  from: Oid,
  to: Oid,
): { isRedundant: boolean; conflicts: number } {
  const { clean, conflicts, stages, tree: merged } = mergeTrees(scratch, from, tree, to);
  function agreesByLines(path: string): boolean {
    const versions = stages.filter((one) => one.path === path).sort((a, b) => a.stage - b.stage);
    const texts = versions.filter(({ mode, oid }) =>
      isRegular(mode) && scratch.stat(oid).size <= MAX_TEXT_BYTES
    );
    if (texts.length !== 3) return false;
    const [before, now, after] = texts.map(({ oid }) =>
      new Set(asBuffer(scratch.read(oid).data).toString("latin1").split("\n"))
    );
    const edited = [...before!, ...after!].filter((line) => before!.has(line) !== after!.has(line));
    return edited.length > 0 && edited.every((line) => now!.has(line) === after!.has(line));
  }
  const altered = [...treePaths(scratch).differences(tree, merged), ...conflicts];
  const paths = [...new Set(altered.map(({ path }) => path))];
  const isRedundant = (clean || conflicts.length > 0) && paths.every(agreesByLines);
  return { isRedundant, conflicts: conflicts.length };
}
