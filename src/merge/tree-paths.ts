/** Looks up paths in trees and compares two trees, reading only the subtrees that differ. */
import { isTreeMode, type TreeEntry } from "../git/objects/tree.ts";
import {
  EMPTY_LISTING,
  listTree,
  type TreeListing,
  unsharedEntries,
} from "../git/objects/tree-listing.ts";
import type { ObjectReader, Oid } from "../git/types.ts";
import { isEmptyTree } from "../git/objects/object-format.ts";
import { canonicalMode, exists, fileIn, NOTHING, type Version } from "./entry.ts";

export interface TreePaths {
  /** The entries of one directory, by name. */
  entries(tree: Oid): ReadonlyMap<string, TreeEntry>;
  /** One directory in its stored form, which is cheaper to search and compare. Null stands for an empty one. */
  listing(tree: Oid | null): TreeListing;
  /** The entry at `path` (a byte string), which may be a directory. `mode` is 0 if there is none. */
  at(tree: Oid, path: string): Version;
  /** Every file, link or submodule that isn't the same in both trees, in path order. */
  differences(left: Oid, right: Oid): Difference[];
  /**
   * The same differences in no particular order. Directories are read as the iteration reaches them.
   * @param enters whether to compare a directory, by its path with a final slash. The root's is empty.
   */
  walk(left: Oid, right: Oid, enters?: (prefix: string) => boolean): Iterable<Difference>;
}

export interface Difference {
  readonly path: string;
  readonly left: Version;
  readonly right: Version;
}

/** Directories of the same path, still to be compared. */
interface OpenPair {
  readonly left: Oid | null;
  readonly right: Oid | null;
  readonly prefix: string;
}

const byName = (entries: readonly TreeEntry[]): Map<string, TreeEntry> =>
  new Map(entries.map((entry) => [entry.path, entry]));

/** Reads each tree once. */
export function treePaths(db: ObjectReader): TreePaths {
  const listings = new Map<Oid, TreeListing>();
  const parsed = new Map<Oid, Map<string, TreeEntry>>();

  function listing(tree: Oid | null): TreeListing {
    if (tree === null || isEmptyTree(tree)) return EMPTY_LISTING;
    if (!listings.has(tree)) listings.set(tree, listTree(db.read(tree).data, tree));
    return listings.get(tree)!;
  }

  function entries(tree: Oid): Map<string, TreeEntry> {
    if (!parsed.has(tree)) parsed.set(tree, byName(listing(tree).entries()));
    return parsed.get(tree)!;
  }

  function at(tree: Oid, path: string): Version {
    let current = tree;
    const parts = path.split("/");
    for (const [i, part] of parts.entries()) {
      const entry = listing(current).named(part).at(-1);
      if (!entry) return NOTHING;
      if (i === parts.length - 1) return { mode: canonicalMode(entry.mode), oid: entry.oid };
      if (!isTreeMode(entry.mode)) return NOTHING;
      current = entry.oid;
    }
    return NOTHING;
  }

  /** Compares two directories. Differing files are added to `into`, and differing subdirectories to `open`. */
  function compare({ left, right, prefix }: OpenPair, into: Difference[], open: OpenPair[]): void {
    if (left === right) return;
    const [onlyLeft, onlyRight] = unsharedEntries(listing(left), listing(right));
    const [a, b] = [byName(onlyLeft), byName(onlyRight)];
    for (const name of new Set([...a.keys(), ...b.keys()])) {
      const x = a.get(name);
      const y = b.get(name);
      if (x && y && x.oid === y.oid && canonicalMode(x.mode) === canonicalMode(y.mode)) continue;
      const path = prefix + name;
      const files = { path, left: fileIn(x), right: fileIn(y) };
      if (exists(files.left) || exists(files.right)) into.push(files);
      const dirX = x && isTreeMode(x.mode) ? x.oid : null;
      const dirY = y && isTreeMode(y.mode) ? y.oid : null;
      if (dirX || dirY) open.push({ left: dirX, right: dirY, prefix: path + "/" });
    }
  }

  function* walk(
    left: Oid,
    right: Oid,
    enters?: (prefix: string) => boolean,
  ): Iterable<Difference> {
    const open: OpenPair[] = [{ left, right, prefix: "" }];
    for (let pair = open.pop(); pair; pair = open.pop()) {
      if (enters && !enters(pair.prefix)) continue;
      const found: Difference[] = [];
      compare(pair, found, open);
      yield* found;
    }
  }

  return {
    entries,
    listing,
    at,
    walk,
    differences: (left, right) =>
      [...walk(left, right)].sort((x, y) => x.path < y.path ? -1 : x.path > y.path ? 1 : 0),
  };
}
