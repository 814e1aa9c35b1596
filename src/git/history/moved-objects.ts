/**
 * `enumerate` compares path by path, so a moved or copied file looks new. When much looks new, this module
 * reads the push's base trees in full, as git always does. It omits the objects that they contain and picks
 * delta bases for the rest.
 */
import { parseCommitLinks } from "../objects/commit.ts";
import type { Enumerated } from "./enumerate.ts";
import { reachable } from "./reachable.ts";
import type { ObjectReader, Oid } from "../types.ts";
import { isEmptyTree } from "../objects/object-format.ts";
import { lowerBound } from "../lower-bound.ts";

/** If new paths hold fewer bytes than this, sending them is cheaper than reading every directory. */
const WORTH_A_LOOK = 32 * 1024;
/** The blob sizes for which a delta base is guessed. A wrong guess costs about as much as compressing the blob. */
const [GUESS_MIN, GUESS_MAX] = [2048, 8 * 1024 * 1024];
/** Git's default limit on the length of a delta chain. */
const MAX_DEPTH = 50;

/** Returns `list`, in order, without the objects that the receiver already has at other paths. */
export function withoutMoved(objects: ObjectReader, list: Enumerated[]): Enumerated[] {
  // A blob that a partial clone lacks counts as infinitely large, because it would have to be fetched first.
  const sizeOf = (oid: Oid): number => objects.has(oid) ? objects.stat(oid).size : Infinity;
  let bytes = 0;
  if (!list.some((one) => isAdded(one) && (bytes += sizeOf(one.oid)) > WORTH_A_LOOK)) return list;

  const linksOf = (oid: Oid) => parseCommitLinks(objects.read(oid).data, oid);
  const commits = new Map(
    list.filter(({ type }) => type === "commit").map(({ oid }) => [oid, linksOf(oid)]),
  );
  const roots = [...commits.values()].flatMap(({ parents }) => parents)
    .filter((oid) => !commits.has(oid) && objects.has(oid)).map((oid) => linksOf(oid).tree);
  const held = reachable(objects, roots);
  const rest = list.filter(({ oid }) => !held.has(oid));

  const newest = [...commits.values()].findLast(({ tree }) => !isEmptyTree(tree));
  const staying = reachable(objects, newest ? [newest.tree] : [], held);
  const bases = new Bases();
  for (const [oid, type] of reachable(objects, roots, staying)) {
    if (type === "blob" && !staying.has(oid)) bases.add({ oid, size: sizeOf(oid), depth: 0 });
  }
  return rest.map((one) => {
    if (!isAdded(one)) return one;
    const size = sizeOf(one.oid);
    const base = bases.nearest(size);
    bases.add({ oid: one.oid, size, depth: base ? base.depth + 1 : 0 });
    return base ? { ...one, base: base.oid } : one;
  });
}

const isAdded = ({ type, base }: Enumerated): boolean => type === "blob" && base === undefined;

interface Base {
  readonly oid: Oid;
  readonly size: number;
  readonly depth: number;
}

/** Possible delta bases, sorted by size: blobs that were deleted or that come earlier in the pack. */
class Bases {
  readonly #sorted: Base[] = [];

  add(base: Base): void {
    if (base.size < GUESS_MIN || base.size > GUESS_MAX || base.depth >= MAX_DEPTH) return;
    this.#sorted.splice(this.#place(base.size), 0, base);
  }

  /** Returns the base that is closest in size, if the difference is at most a quarter of the base's size. */
  nearest(size: number): Base | undefined {
    const at = this.#place(size);
    const gap = (base: Base): number => Math.abs(base.size - size);
    return this.#sorted.slice(Math.max(0, at - 1), at + 1)
      .filter((base) => gap(base) * 4 <= base.size).sort((a, b) => gap(a) - gap(b))[0];
  }

  #place(size: number): number {
    return lowerBound(this.#sorted.length, (i) => this.#sorted[i]!.size <= size);
  }
}
