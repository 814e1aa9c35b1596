/** Lists the paths of a change that no lander has examined yet. */
import { isTreeBomb } from "../git/objects/tree-bomb.ts";
import type { ObjectReader, Oid } from "../git/types.ts";
import { type Difference, treePaths } from "./tree-paths.ts";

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
