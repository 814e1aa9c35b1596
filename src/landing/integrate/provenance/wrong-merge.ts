/** Git does not know that a squash has a candidate's commits. Its merge of the two can restore or lose changes. */
import { type CommitReader, mergeBases } from "../../../git/history/history.ts";
import { asBuffer } from "../../../git/objects/oid.ts";
import type { Oid } from "../../../git/types.ts";
import { isRegular } from "../../../merge/entry.ts";
import { mergeCommits } from "../../../merge/merge-commits.ts";
import { mergeTrees, type TreeMerge } from "../../../merge/merge-trees.ts";
import { type Overlay, overlay } from "../../../merge/overlay.ts";
import { splitLines } from "../../../merge/text/lines.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { mergeOptionsAt, parentsOf, summaryOf } from "./commits.ts";
import { withPathsOf } from "./tree-edit.ts";

export type Merged = Pick<TreeMerge, "clean" | "tree" | "conflicts" | "stages">;

/** Whether each marked region of a conflict has changed. An edit that touches no marker merges cleanly into one. */
function isEditedInside(
  objects: Overlay,
  { path, regions }: Merged["conflicts"][number],
  before: Oid,
  after: Oid,
): boolean {
  if (regions.length === 0) return false;
  const versions = [before, after].map((tree) => treePaths(objects).at(tree, path));
  if (!versions.every(({ mode }) => isRegular(mode))) return false;
  const [marked, edited] = versions.map(({ oid }) => asBuffer(objects.read(oid).data));
  const { starts } = splitLines(marked!);
  return regions.every((region) => {
    const [first, last] = region.split("-").map(Number);
    return !edited!.includes(marked!.subarray(starts[first! - 1], starts[last!]));
  });
}

/**
 * What a merge commit would hold if git had known of the squashes. Null if it has no such mistake. What was resolved or
 * edited by hand stays as it is.
 * @param objects the history as git sees it
 * @param scratch the history with the squashes. It receives the new objects.
 */
export function correctedMerge(objects: CommitReader, scratch: Overlay, oid: Oid): Merged | null {
  const [ours, theirs, third] = parentsOf(objects, oid);
  if (ours === undefined || theirs === undefined || third !== undefined) return null;
  const bases = mergeBases(objects, ours, theirs);
  if (bases.length === 0 || bases.join() === mergeBases(scratch, ours, theirs).join()) return null;
  const { tree } = summaryOf(objects, oid);
  const options = mergeOptionsAt(objects, theirs);
  const right = mergeCommits(scratch, ours, theirs, options);
  if (right.tree === tree) return null;

  const plain = overlay(objects);
  const byGit = mergeCommits(plain, ours, theirs, options);
  for (const { type, data } of plain.newObjects()) scratch.write(type, data);
  const edited = mergeTrees(scratch, byGit.tree, tree, right.tree, options);
  const resolved = right.conflicts.filter((one) =>
    isEditedInside(scratch, one, right.tree, edited.tree)
  );
  const byHand = new Set([...byGit.stages, ...edited.stages, ...resolved].map(({ path }) => path));
  const corrected = withPathsOf(scratch, edited.tree, tree, byHand);
  if (corrected === tree) return null;
  const isOpen = ({ path }: { readonly path: string }): boolean => !byHand.has(path);
  const [conflicts, stages] = [right.conflicts.filter(isOpen), right.stages.filter(isOpen)];
  return { clean: conflicts.length === 0, tree: corrected, conflicts, stages };
}
