/** The files and submodule links that commits introduce, with their paths. */
import { newCommits } from "./enumerate.ts";
import { isTreeMode, parseTree, type TreeEntry } from "./tree.ts";
import type { ObjectReader, Oid } from "./types.ts";

/**
 * For each commit that `want` reaches and `haves` don't, the entries that none of its parents has at that path.
 * Trees that a partial clone lacks were not made in it, and count as empty, as do the parents of `shallow` commits.
 */
export function* newLeaves(
  objects: ObjectReader,
  want: Oid,
  haves: readonly Oid[],
  shallow?: ReadonlySet<Oid>,
): Generator<TreeEntry> {
  const read = (tree: Oid) => objects.has(tree) ? parseTree(objects.read(tree).data, tree) : [];

  function* below(prefix: string, tree: Oid, before: readonly Oid[]): Generator<TreeEntry> {
    const old = Map.groupBy(before.flatMap(read), ({ path }) => path);
    for (const entry of read(tree)) {
      const was = old.get(entry.path) ?? [];
      if (was.some(({ oid }) => oid === entry.oid)) continue;
      const path = prefix + entry.path;
      if (isTreeMode(entry.mode)) {
        const trees = was.filter(({ mode }) => isTreeMode(mode)).map(({ oid }) => oid);
        yield* below(`${path}/`, entry.oid, trees);
      } else yield { ...entry, path };
    }
  }

  const { commits, treeOf } = newCommits(objects, [want], haves, undefined, shallow);
  for (const { tree, parents } of commits) {
    yield* below("", tree, parents.flatMap((parent) => treeOf(parent) ?? []));
  }
}

/** The files and links of the commits that those new commits build on. It reads their trees whole. */
export function oldLeaves(
  objects: ObjectReader,
  want: Oid,
  haves: readonly Oid[],
  shallow?: ReadonlySet<Oid>,
): Set<Oid> {
  const { commits, treeOf } = newCommits(objects, [want], haves, undefined, shallow);
  const fresh = new Set(commits.map(({ oid }) => oid));
  const bases = commits.flatMap(({ parents }) => parents).filter((oid) => !fresh.has(oid));
  const trees = new Set(bases.flatMap((oid) => treeOf(oid) ?? []));
  const leaves = new Set<Oid>();
  for (const tree of trees) {
    if (!objects.has(tree)) continue;
    for (const { mode, oid } of parseTree(objects.read(tree).data, tree)) {
      (isTreeMode(mode) ? trees : leaves).add(oid);
    }
  }
  return leaves;
}
