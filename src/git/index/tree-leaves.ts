/** Flattens a tree into the sorted file list of an index, with the matching TREE extension. */
import { AgentqError } from "../../errors.ts";
import type { CacheTree } from "./cache-tree.ts";
import type { IndexEntry } from "./index-format.ts";
import { quotePath } from "../paths/path-quote.ts";
import { isGitlinkMode, isSymlinkMode, isTreeMode, MODE, parseTree } from "../objects/tree.ts";
import type { ObjectReader, Oid } from "../types.ts";
import { lowerBound } from "../lower-bound.ts";

/** A file, symbolic link or gitlink of a tree. Every {@link IndexEntry} is one. */
export interface TreeLeaf {
  /** Byte string from the root. */
  readonly path: string;
  /** A canonical mode (see {@link canonicalMode}). */
  readonly mode: number;
  readonly oid: Oid;
}

export interface ExpandedTree {
  /** Sorted as the index is. */
  readonly leaves: readonly TreeLeaf[];
  readonly cacheTree: CacheTree;
}

export interface ExpandOptions {
  /**
   * An index whose TREE extension is trusted. If a directory's tree id matches, its entry objects are reused and the
   * tree is not read.
   */
  known?: { readonly entries: readonly IndexEntry[]; readonly cacheTree: CacheTree | null };
  /** Called for each name that was read, before anything is returned; throws to refuse the tree. */
  check?: (path: string, name: string, mode: number) => void;
  /**
   * Selects directories (`dir/`) to keep as one leaf of mode 040000, without reading their trees. It is called for each
   * directory that is not taken from `known`.
   */
  keep?: (path: string, oid: Oid) => boolean;
}

/** Prevents a stack overflow. No file system allows paths this deep. */
const MAX_DEPTH = 2048;

/**
 * Expands a tree. Reads its trees, none of its blobs.
 * @throws `object-missing`, `repository-corrupt` (a name twice in one tree, or too deep)
 */
export function expandTree(
  objects: ObjectReader,
  tree: Oid,
  options: ExpandOptions = {},
): ExpandedTree {
  const leaves: TreeLeaf[] = [];
  const { check, known, keep } = options;

  const expand = (oid: Oid, name: string, prefix: string, old: CacheTree | null): CacheTree => {
    const start = leaves.length;
    if (old !== null && old.oid === oid && takeKnown(prefix, old.entryCount)) {
      return { ...old, name };
    }
    if (prefix.split("/").length > MAX_DEPTH) {
      throw corrupt(`is nested more than ${MAX_DEPTH} directories deep`, tree, prefix);
    }
    const children: CacheTree[] = [];
    const names = new Set<string>();
    for (const entry of parseTree(objects.read(oid).data, oid)) {
      const path = prefix + entry.path;
      if (names.has(entry.path)) throw corrupt("is there twice", tree, path);
      names.add(entry.path);
      check?.(path, entry.path, entry.mode);
      if (isTreeMode(entry.mode) && keep?.(path + "/", entry.oid)) {
        leaves.push({ path: path + "/", mode: MODE.tree, oid: entry.oid });
        children.push({ name: entry.path, entryCount: 1, oid: entry.oid, children: [] });
      } else if (isTreeMode(entry.mode)) {
        const below = old?.children.find((child) => child.name === entry.path) ?? null;
        children.push(expand(entry.oid, entry.path, path + "/", below));
      } else leaves.push({ path, mode: canonicalMode(entry.mode), oid: entry.oid });
    }
    return { name, entryCount: leaves.length - start, oid, children };
  };

  /** Takes the entries below `prefix` from the known index, if they are consistent with its TREE extension. */
  const takeKnown = (prefix: string, count: number): boolean => {
    const entries = known!.entries;
    const from = lowerBound(entries.length, (i) => entries[i]!.path < prefix);
    const to = from + count;
    if (count <= 0 || to > entries.length) return false;
    if (!entries[from]!.path.startsWith(prefix) || !entries[to - 1]!.path.startsWith(prefix)) {
      return false;
    }
    if (to < entries.length && prefix !== "" && entries[to]!.path.startsWith(prefix)) return false;
    for (let i = from; i < to; i++) {
      if (!isCommittable(entries[i]!)) return false;
    }
    for (let i = from; i < to; i++) leaves.push(entries[i]!);
    return true;
  };

  const whole = known?.cacheTree;
  if (
    whole?.oid === tree && whole.entryCount === known!.entries.length &&
    known!.entries.every(isCommittable)
  ) {
    return { leaves: known!.entries, cacheTree: whole };
  }
  const cacheTree = expand(tree, "", "", known?.cacheTree ?? null);
  for (let i = 1; i < leaves.length; i++) {
    if (leaves[i - 1]!.path >= leaves[i]!.path) {
      throw corrupt("is out of order", tree, leaves[i]!.path);
    }
  }
  return { leaves, cacheTree };
}

const isCommittable = (entry: IndexEntry): boolean => entry.stage === 0 && !entry.intentToAdd;

function corrupt(what: string, tree: Oid, path: string): AgentqError {
  return new AgentqError("repository-corrupt", `In tree ${tree}, ${quotePath(path)} ${what}.`, {
    details: { oid: tree, path: quotePath(path) },
  });
}

/** Returns the index's mode for a tree entry's mode. Old versions of git wrote nonstandard modes. */
export function canonicalMode(mode: number): number {
  if (isSymlinkMode(mode)) return MODE.symlink;
  if (isGitlinkMode(mode)) return MODE.gitlink;
  return (mode & 0o100) === 0 ? MODE.file : MODE.executable;
}
