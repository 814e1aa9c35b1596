/**
 * `enumerate` compares a commit only with its parents. A squash or a rebase has the files of a candidate that is not
 * among its ancestors, so they look new although the receiver has them.
 */
import { parseCommitLinks } from "../objects/commit.ts";
import { isEmptyTree } from "../objects/object-format.ts";
import type { ObjectReader, Oid } from "../types.ts";
import { enumerate, type Enumerated } from "./enumerate.ts";

/**
 * Returns `list`, in order, without the objects that the commits `held` add to the history that it builds on.
 * @param held commits whose whole history the receiver has, such as a branch's tip and candidates for it
 */
export function withoutCopied(
  objects: ObjectReader,
  list: Enumerated[],
  held: readonly Oid[],
): Enumerated[] {
  const linksOf = (oid: Oid) => parseCommitLinks(objects.read(oid).data, oid);
  const hasFiles = (oid: Oid): boolean => objects.has(oid) && !isEmptyTree(linksOf(oid).tree);
  try {
    const commits = new Set(list.filter(({ type }) => type === "commit").map(({ oid }) => oid));
    const bases = [...commits].filter(hasFiles).flatMap((oid) => linksOf(oid).parents)
      .filter((oid) => !commits.has(oid));
    if (bases.length === 0) return list;
    const sources = held.filter(hasFiles);
    // A tip alone is no candidate, and may be far ahead of the bases.
    if (sources.length < 2) return list;
    const copied = new Set(Array.from(enumerate(objects, sources, bases), ({ oid }) => oid));
    return list.filter(({ oid }) => !copied.has(oid));
  } catch {
    // A refused candidate may be incomplete here, or malformed in any way. Sending more is always right.
    return list;
  }
}
