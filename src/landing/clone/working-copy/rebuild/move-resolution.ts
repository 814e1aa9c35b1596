/** Makes the resolution of a conflict with a ticket ahead again, for a task that was replayed. No ref or file changes. */
import type { CommitReader } from "../../../../git/history/history.ts";
import { asBuffer } from "../../../../git/objects/oid.ts";
import type { Oid } from "../../../../git/types.ts";
import { mergeCommits } from "../../../../merge/merge-commits.ts";
import { mergeTrees } from "../../../../merge/merge-trees.ts";
import { type Overlay, overlay } from "../../../../merge/overlay.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";
import type { MergeResult } from "../../../../merge/types.ts";
import { byNameLike } from "../../../integrate/by-name.ts";
import { mergeOptionsAt, summaryOf } from "../../../integrate/provenance/commits.ts";
import { mergeInLandingOrder } from "./landing-order.ts";
import { commitLike, type Restacking } from "./restack.ts";

export interface Move {
  /** It merges `from` with `other`. */
  readonly resolution: Oid;
  readonly from: Oid;
  readonly to: Oid;
  readonly other: Oid;
  /** The commits that land before `to`, in that order. */
  readonly ahead: readonly Oid[];
}

/**
 * Returns the merge of `to` with `other`. Null unless that has the same conflicts, and the agent's edits apply to it.
 * @throws `object-missing`
 */
export async function moveResolution(
  restacking: Omit<Restacking, "tasks">,
  history: CommitReader,
  { resolution, from, to, other, ahead }: Move,
): Promise<Oid | null> {
  const objects = overlay(history);
  const { tip } = restacking;
  const { tree: resolved, message } = summaryOf(objects, resolution);
  // The resolution has the order of the queue as it was, which is no edit of the agent's.
  const before = mergeCommits(objects, from, other, {
    ...mergeOptionsAt(objects, tip),
    resolveConflict: byNameLike(objects, tip, () => resolved),
  });
  const after = mergeInLandingOrder(objects, tip, { ours: to, theirs: other, ahead });
  if (conflictsOf(objects, before) !== conflictsOf(objects, after)) return null;
  // These texts have conflict markers, so no driver or merge by name may settle a difference.
  const { clean, tree } = mergeTrees(objects, before.tree, after.tree, resolved, {});
  if (!clean) return null;
  return await commitLike(restacking, objects, resolution, { tree, parents: [to, other], message });
}

/** What the agent has to decide: the marked lines, or the whole versions of a file that has none. */
function conflictsOf(objects: Overlay, { tree, conflicts, stages, clean }: MergeResult): string {
  const described = conflicts.map(({ path, type, regions }) => {
    const versions = stages.filter((one) => one.path === path);
    if (regions.length === 0) return { path, type, versions };
    const { oid } = treePaths(objects).at(tree, path);
    const lines = asBuffer(objects.read(oid).data).toString("latin1").split("\n");
    const marked = regions.map((region) => {
      const [first, last = first] = region.split("-").map(Number) as [number, number?];
      return lines.slice(first - 1, last);
    });
    return { path, type, modes: versions.map(({ mode }) => mode), marked };
  });
  return JSON.stringify({ clean, described });
}
