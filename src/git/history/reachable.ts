/** Lists every object reachable from a set of trees, without paths. */
import { isGitlinkMode, isTreeMode, parseTree } from "../objects/tree.ts";
import type { ObjectReader, Oid } from "../types.ts";
import { isEmptyTree } from "../objects/object-format.ts";

type Found = Map<Oid, "tree" | "blob">;

/** Returns `roots` and every object below them. It does not descend into trees that are missing or in `closed`. */
export function reachable(objects: ObjectReader, roots: readonly Oid[], closed?: Found): Found {
  const found: Found = new Map(roots.map((oid) => [oid, "tree"]));
  for (const [tree, type] of found) {
    if (type !== "tree" || isEmptyTree(tree) || closed?.has(tree) || !objects.has(tree)) continue;
    for (const { mode, oid } of parseTree(objects.read(tree).data, tree)) {
      if (!isGitlinkMode(mode)) found.set(oid, isTreeMode(mode) ? "tree" : "blob");
    }
  }
  return found;
}
