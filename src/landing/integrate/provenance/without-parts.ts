/** Takes some of the commits that a rebuild combined out of the result, and keeps every other edit in it. */
import { isAncestor } from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import type { Version } from "../../../merge/entry.ts";
import { type Files, openFiles } from "../../../merge/gate/files.ts";
import { mergeTrees } from "../../../merge/merge-trees.ts";
import type { Overlay } from "../../../merge/overlay.ts";
import { diffLines } from "../../../merge/text/diff.ts";
import { classifyLines, splitLines } from "../../../merge/text/lines.ts";
import { mergeTexts } from "../../../merge/text/merge3.ts";
import type { ConflictResolver, MergeOptions } from "../../../merge/types.ts";
import { cachedTreeOf, changedPaths, summaryOf, treeBefore } from "./commits.ts";
import type { Classified } from "./survey.ts";
import { withPathsOf, withStage } from "./tree-edit.ts";

/**
 * The changes of `commit` without its dropped parts, as pairs of trees to apply in order. An edit that overlaps with
 * a dropped part becomes a conflict.
 */
export function withoutParts(
  objects: Overlay,
  commit: Oid,
  { kept, dropped }: NonNullable<Classified["parts"]>,
  options: MergeOptions,
): [Oid, Oid][] {
  const files = openFiles(objects);
  const [before, after] = [treeBefore(objects, commit), cachedTreeOf(objects, commit)];
  const pathsChangedIn = (tree: Oid): string[] =>
    files.trees.differences(before, tree).map(({ path }) => path);
  // An earlier part may have made the lines that a dropped one changed. Its files go back to the dropped part's parent.
  const earlier = kept.filter((part) => !dropped.every((one) => isAncestor(objects, one, part)));
  const shared = new Set([
    ...earlier.flatMap((part) => changedPaths(objects, part)),
    ...pathsChangedIn(forceOnto(objects, before, earlier, options)),
  ]);
  const reverts = dropped.toReversed().map((part): [Oid, Oid] => [
    cachedTreeOf(objects, part),
    withPathsOf(objects, cachedTreeOf(objects, part), treeBefore(objects, part), shared),
  ]);

  // In any other file, the own changes are those that go beyond the dropped parts.
  const withDropped = forceOnto(objects, before, dropped, options);
  const restored = new Set<string>();
  const edited = new Set<string>();
  for (const path of pathsChangedIn(withDropped).filter((one) => !shared.has(one))) {
    const [old, now, limit] = [before, after, withDropped].map((tree) => files.at(tree, path));
    (changesNoMore(files, old!, now!, limit!) ? restored : edited).add(path);
  }
  const from = withPathsOf(objects, before, withDropped, edited);
  return [[from, withPathsOf(objects, after, before, restored)], ...reverts];
}

const NO_LABELS = { ours: "", base: "", theirs: "" };
const takeTheirs: ConflictResolver = (_path, versions) =>
  mergeTexts(...versions, { labels: NO_LABELS, favor: "theirs" }).data;

/** `tree` with the changes of `commits`, which win every conflict. */
function forceOnto(
  objects: Overlay,
  tree: Oid,
  commits: readonly Oid[],
  options: MergeOptions,
): Oid {
  return commits.reduce((ours, oid) => {
    const [base, theirs] = [treeBefore(objects, oid), summaryOf(objects, oid).tree];
    const merged = mergeTrees(objects, base, ours, theirs, {
      ...options,
      resolveConflict: takeTheirs,
    });
    return withStage(objects, merged.tree, merged.stages, 3);
  }, tree);
}

/** Whether `now` adds and removes only lines of `old` that `limit` adds and removes too. */
function changesNoMore(files: Files, old: Version, now: Version, limit: Version): boolean {
  const [oldText, nowText, limitText] = [old, now, limit].map((version) => files.text(version));
  if (!oldText || !nowText || !limitText || now.mode !== limit.mode) return false;
  const { ids: [oldIds, nowIds, limitIds], classes, tables } = classifyLines(
    [oldText, nowText, limitText].map((text) => splitLines(text)),
  );
  /** How often each line was removed, followed by how often each was added. */
  function countChanges(newIds: Int32Array): Int32Array {
    const counts = new Int32Array(2 * classes);
    for (const { at, removed, newAt, added } of diffLines(oldIds!, newIds, tables)) {
      for (const id of oldIds!.subarray(at, at + removed)) counts[id]!++;
      for (const id of newIds.subarray(newAt, newAt + added)) counts[classes + id]!++;
    }
    return counts;
  }
  const allowed = countChanges(limitIds!);
  return countChanges(nowIds!).every((count, index) => count <= allowed[index]!);
}
