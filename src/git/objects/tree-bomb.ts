/**
 * Detects tree bombs. A dozen trees that each refer to the next ten times contain billions of paths, too
 * many to list or check out. Paths are therefore counted first, visiting each pair of trees once.
 */
import { isEmptyTree } from "./object-format.ts";
import { isTreeMode } from "./tree.ts";
import { EMPTY_LISTING, listTree, type TreeListing, unsharedEntries } from "./tree-listing.ts";
import type { ObjectReader, Oid } from "../types.ts";
import { orElse } from "../../errors.ts";

/** The maximum number of paths that a candidate may add through repeated references to the same trees. */
export const MAX_REPEATED_PATHS = 500_000;

/** The old and the new tree at one path. */
export type TreeChange = readonly [before: Oid | null, after: Oid];

/** Whether the changes together repeat too many paths. Reads only the trees that differ. */
export function isTreeBomb(objects: ObjectReader, changes: readonly TreeChange[]): boolean {
  /** The number of new paths below each pair of trees that has been fully visited. */
  const sizes = new Map<string, number>();
  let repeated = 0;
  const top = { key: "", size: 0, below: [...changes] };
  // No recursion: trees may be nested deeper than the stack.
  const open = [top];
  for (let at = open.at(-1); at !== undefined; at = open.at(-1)) {
    const next = at.below.pop();
    if (next === undefined) {
      sizes.set(at.key, at.size);
      open.pop();
      if (open.length > 0) open.at(-1)!.size += at.size;
      continue;
    }
    const key = next.join();
    const known = sizes.get(key);
    if (known === undefined) open.push({ key, ...compare(objects, next) });
    else if ((repeated += known) > MAX_REPEATED_PATHS) return true;
    else at.size += known;
  }
  return false;
}

function compare(
  objects: ObjectReader,
  [before, after]: TreeChange,
): { size: number; below: TreeChange[] } {
  if (before === after) return { size: 0, below: [] };
  const [gone, fresh] = unsharedEntries(listingOf(objects, before), listingOf(objects, after));
  const old = new Map(gone.map((entry) => [entry.path, entry]));
  const changed = fresh.filter(({ path, oid }) => old.get(path)?.oid !== oid);
  const below = changed.filter(({ mode }) => isTreeMode(mode)).map(({ path, oid }): TreeChange => {
    const was = old.get(path);
    return [was && isTreeMode(was.mode) ? was.oid : null, oid];
  });
  return { size: changed.length, below };
}

/** Treats a malformed tree as empty. The code that needs its entries reports the error. */
function listingOf(objects: ObjectReader, tree: Oid | null): TreeListing {
  if (tree === null || isEmptyTree(tree)) return EMPTY_LISTING;
  const { data } = objects.read(tree);
  return orElse(EMPTY_LISTING, () => listTree(data, tree), "repository-corrupt");
}
