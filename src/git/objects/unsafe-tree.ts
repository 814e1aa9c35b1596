/**
 * Finds the first entry of a tree that must not land: an unsafe path, or a tree that git would never write.
 * Once such an entry is on the branch, nobody can check the branch out.
 */
import { unsafeName } from "../paths/path-safety.ts";
import { compareTreeEntries, isSymlinkMode, isTreeMode } from "./tree.ts";
import { EMPTY_LISTING, listTree, type TreeListing, unsharedEntries } from "./tree-listing.ts";
import type { ObjectReader, Oid } from "../types.ts";
import { orElse } from "../../errors.ts";

/** The maximum path length on Linux, excluding the terminating NUL. */
const LONGEST = 4095;
/** The maximum length of one file name on Linux file systems. */
const LONGEST_NAME = 255;

export interface UnsafePath {
  /** A byte string; empty for the root tree itself. */
  readonly path: string;
  /** A noun phrase that describes the problem, such as "a duplicate name". */
  readonly reason: string;
}

/**
 * Checks the entries of `after` that differ from `before` (null means an empty tree). Unchanged directories are not
 * read.
 * @param isPast true for a tree that is only part of history. Overlong names and unusable link targets are allowed.
 */
export function findUnsafePath(
  objects: ObjectReader,
  before: Oid | null,
  after: Oid,
  isPast = false,
  directory = "",
): UnsafePath | null {
  if (before === after) return null;
  const prefix = directory === "" ? "" : `${directory}/`;
  const listing = listingOf(objects, after);
  if (listing === null) return { path: directory, reason: "a malformed tree" };
  const earlier = before === null ? null : listingOf(objects, before);
  // Nothing is left out of a tree that is out of order or has a duplicate name.
  const [gone, entries] = unsharedEntries(earlier ?? EMPTY_LISTING, listing);
  const old = new Map(gone.map((entry) => [entry.path, entry]));
  const names = new Set<string>();
  for (const [i, { mode, path, oid }] of entries.entries()) {
    if (names.has(path)) return { path: prefix + path, reason: "a duplicate name" };
    names.add(path);
    if (i > 0 && compareTreeEntries(entries[i - 1]!, entries[i]!) >= 0) {
      return { path: prefix + path, reason: "an entry that is out of order in its tree" };
    }
    const was = old.get(path);
    if (was?.oid === oid && was.mode === mode) continue;
    const reason = unsafeName(path, mode);
    if (reason !== null) return { path: prefix + path, reason };
    if (prefix.length + path.length > LONGEST) {
      return { path: prefix + path, reason: `more than ${LONGEST} bytes` };
    }
    if (!isPast && path.length > LONGEST_NAME) {
      return { path: prefix + path, reason: `a name of more than ${LONGEST_NAME} bytes` };
    }
    if (!isPast && isSymlinkMode(mode)) {
      const unusable = unusableTarget(objects, oid);
      if (unusable !== null) return { path: prefix + path, reason: unusable };
    }
    if (!isTreeMode(mode)) continue;
    const base = was && isTreeMode(was.mode) ? was.oid : null;
    const below = findUnsafePath(objects, base, oid, isPast, prefix + path);
    if (below !== null) return below;
  }
  return null;
}

/** Returns why a symbolic link with this target cannot be created, or null if it can. @throws `object-missing` */
function unusableTarget(objects: ObjectReader, oid: Oid): string | null {
  const { type, data } = objects.read(oid);
  if (type !== "blob") return `a ${type} for a link`;
  if (data.length === 0) return "an empty link target";
  if (data.includes(0)) return "a NUL in its link target";
  return data.length > LONGEST ? `a link target of more than ${LONGEST} bytes` : null;
}

/** Returns a tree's entries, or null if the object is not a well-formed tree. @throws `object-missing` */
function listingOf(objects: ObjectReader, oid: Oid): TreeListing | null {
  const { type, data } = objects.read(oid);
  return type === "tree" ? orElse(null, () => listTree(data, oid), "repository-corrupt") : null;
}
