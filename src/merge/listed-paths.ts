/** Lists the paths of a change that no lander has examined yet. */
import { isTreeBomb } from "../git/objects/tree-bomb.ts";
import type { ObjectReader, Oid } from "../git/types.ts";
import { type Difference, type TreePaths, treePaths } from "./tree-paths.ts";

/**
 * The differences between two trees, or none if either repeats directories beyond the limit, since that list would
 * not fit in memory. So use it to describe a change, and never to build one.
 */
export function listedDifferences(objects: ObjectReader, before: Oid, after: Oid): Difference[] {
  if (isTreeBomb(objects, [[before, after]]) || isTreeBomb(objects, [[after, before]])) return [];
  return treePaths(objects).differences(before, after);
}

export const listedPaths = (objects: ObjectReader, before: Oid, after: Oid): string[] =>
  listedDifferences(objects, before, after).map(({ path }) => path);

/** Returns a function that tells which of `paths` differ between two trees. It reads only the directories of those paths. */
export function changesAmong(
  trees: TreePaths,
  paths: ReadonlySet<string>,
): (before: Oid, after: Oid) => string[] {
  const prefixes = new Set<string>();
  for (const path of paths) {
    prefixes.add("");
    for (const { index } of path.matchAll(/\//g)) prefixes.add(path.slice(0, index + 1));
  }
  return (before, after) =>
    [...trees.walk(before, after, (prefix) => prefixes.has(prefix))]
      .map(({ path }) => path)
      .filter((path) => paths.has(path));
}
