/** A formatter run after a merge brings nothing back, though it may spell a word as a lost line had it. */
import type { CommitReader } from "../../git/history.ts";
import type { Oid } from "../../git/types.ts";
import { treePaths } from "../tree-paths.ts";
import { draftOf } from "./draft.ts";
import { commitTree, type JudgedLoss } from "./merge.ts";
import { MAX_BYTES, skeleton } from "./reformatted.ts";
import { coarse } from "./spelling.ts";
import { textOf } from "./texts.ts";

/** The tree of `tip`; with the file as `merge` had it, where it was only formatted since and lacks more than formatting. */
export function withoutFormatting(db: CommitReader, loss: JudgedLoss, merge: Oid, tip: Oid): Oid {
  const tree = commitTree(db, tip);
  if (loss.text.length === 0) return tree;
  const path = loss.where ?? loss.path;
  const lookup = treePaths(db);
  const [merged, now] = [lookup.at(commitTree(db, merge), path), lookup.at(tree, path)];
  if (merged.oid === now.oid) return tree;
  const [before, after] = [textOf(db, merged), textOf(db, now)];
  if (!before || !after || Math.max(before.length, after.length) > MAX_BYTES) return tree;
  const tokens = (text: Uint8Array): string => skeleton(coarse(text));
  const there = tokens(before);
  if (there !== tokens(after) || loss.text.every((line) => there.includes(tokens(line)))) {
    return tree;
  }
  const draft = draftOf(db, tree);
  draft.put(path, merged);
  draft.copyTo(loss.scene.db);
  return draft.tree;
}
