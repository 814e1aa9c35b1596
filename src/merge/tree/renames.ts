/**
 * Step 2: pairs the files that one side deleted with those that it added. The strongest evidence goes
 * first: equal content, then the same name and very similar content, then similar content alone.
 */
import type { ObjectReader } from "../../git/types.ts";
import { isEmptyBlob } from "../../git/objects/object-format.ts";
import { groupBy } from "../../platform/group-by.ts";
import { baseName, directoryOf, type File, isRegular } from "../entry.ts";
import type { Steps } from "../steps.ts";
import { haveComparableSizes, similarPairs } from "./similar-pairs.ts";
import { similarityOf } from "./similarity.ts";

/**
 * From this score on, two files of one name are paired without a look at the others. In the histories of five projects,
 * nearly nine in ten edited files that kept their name reach it, and none of them had a better partner.
 */
const NAMESAKE_SCORE = 0.9;
const DEFAULT_LIMIT = 7000;

export interface RenameSearch {
  readonly deleted: readonly File[];
  readonly added: readonly File[];
  /** Whether the merge depends on where this deleted file went. Other files are never read. */
  matters(deleted: File): boolean;
  /** See `MergeOptions.renameLimit`. */
  readonly limit?: number;
}

export interface Renames {
  /** The new path for each old path. */
  readonly newPaths: Map<string, string>;
  /** If the limit stopped the search, the limit that it needs. Otherwise 0. */
  readonly neededLimit: number;
}

/** The pairs found so far, and the files that are still single, in path order. */
class Pairing {
  readonly newPaths = new Map<string, string>();
  readonly deleted: Set<File>;
  readonly added: Set<File>;

  constructor({ deleted, added }: RenameSearch) {
    // Nothing tells one empty file from another.
    const candidates = (files: readonly File[]): Set<File> =>
      new Set(files.filter(({ oid }) => !isEmptyBlob(oid)).sort(byPath));
    this.deleted = candidates(deleted);
    this.added = candidates(added);
  }

  /** Records a rename, unless one of the files is already part of one. */
  pair(from: File, to: File): void {
    if (!this.deleted.has(from) || !this.added.has(to)) return;
    this.deleted.delete(from);
    this.added.delete(to);
    this.newPaths.set(from.path, to.path);
  }
}

export function byPath(a: { path: string }, b: { path: string }): number {
  return a.path < b.path ? -1 : a.path > b.path ? 1 : 0;
}

export function* pairRenames(db: ObjectReader, search: RenameSearch): Steps<Renames> {
  const pairing = new Pairing(search);
  const { newPaths } = pairing;
  pairEqualFiles(pairing);
  yield* pairNamesakes(db, pairing, search);

  const sources = regularFiles(pairing.deleted).filter(search.matters);
  const targets = regularFiles(pairing.added);
  const limit = search.limit !== undefined && search.limit > 0 ? search.limit : DEFAULT_LIMIT;
  if (sources.length * targets.length > limit * limit) {
    return { newPaths, neededLimit: Math.max(sources.length, targets.length) };
  }
  for (const [from, to] of yield* similarPairs(db, sources, targets)) pairing.pair(from, to);
  return { newPaths, neededLimit: 0 };
}

const regularFiles = (files: Iterable<File>): File[] =>
  [...files].filter(({ mode }) => isRegular(mode));

/** Among several copies of one content, those whose paths end alike belong together. */
function pairEqualFiles(pairing: Pairing): void {
  const endings: ((path: string) => string)[] = [
    (path) => `${baseName(directoryOf(path))}/${baseName(path)}`,
    baseName,
    () => "",
  ];
  for (const ending of endings) {
    const key = ({ mode, oid, path }: File): string =>
      `${isRegular(mode) ? "file" : mode} ${oid} ${ending(path)}`;
    const targets = groupBy(pairing.added, key);
    for (const [shared, sources] of groupBy(pairing.deleted, key)) {
      targets.get(shared)?.slice(0, sources.length).forEach((to, i) =>
        pairing.pair(sources[i]!, to)
      );
    }
  }
}

/** Pairs a deleted and an added file if no others have their name. */
function* pairNamesakes(db: ObjectReader, pairing: Pairing, search: RenameSearch): Steps<void> {
  const byName = (files: Iterable<File>): Map<string, File[]> =>
    groupBy(regularFiles(files), ({ path }) => baseName(path));
  const targetsByName = byName(pairing.added);
  for (const [name, sources] of byName(pairing.deleted)) {
    const targets = targetsByName.get(name);
    if (sources.length !== 1 || targets?.length !== 1) continue;
    const [from, to] = [sources[0]!, targets[0]!];
    if (!search.matters(from)) continue;
    if (!haveComparableSizes(db.stat(from.oid).size, db.stat(to.oid).size)) continue;
    yield;
    const score = similarityOf(db.read(from.oid).data, db.read(to.oid).data);
    if (score >= NAMESAKE_SCORE) pairing.pair(from, to);
  }
}
