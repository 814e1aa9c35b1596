/** Finds places with more new files than anybody writes by hand, such as a cache or the output of a build. */
import { posix } from "node:path";
import type { TreeLeaf } from "../../../git/index/tree-leaves.ts";
import { groupBy } from "../../../platform/group-by.ts";

const MAX_NEW_FILES = 1000;
/** A subfolder with this share of a flood is named in its place, which spares the sources beside it. */
const MOST = 0.9;

export interface Flood {
  /** A new folder, or a pattern for the files of one type in an old folder. */
  readonly path: string;
  /** The folder, or the files. */
  readonly paths: readonly string[];
  readonly count: number;
}

export function floodsAmong(
  added: readonly TreeLeaf[],
  hadFolder: (path: string) => boolean,
  isMoved: (leaf: TreeLeaf) => boolean,
): Flood[] {
  if (added.length <= MAX_NEW_FILES) return [];
  const moved = new Set(added.filter(isMoved).map(({ path }) => path));
  const fresh = added.map(({ path }) => path).filter((path) => !moved.has(path));
  const placeOf = (path: string): string =>
    foldersOf(path).find((folder) => !hadFolder(folder)) ??
      posix.join(posix.dirname(path), `*${posix.extname(path)}`);
  return [...groupBy(fresh, placeOf)].flatMap(([place, files]) => {
    if (files.length <= MAX_NEW_FILES) return [];
    if (!files[0]!.startsWith(`${place}/`)) {
      return { path: place, paths: files, count: files.length };
    }
    const folder = deepestWithMost(files);
    const isInside = (path: string): boolean => path.startsWith(`${folder}/`);
    const inside = files.filter(isInside);
    const paths = [...moved].some(isInside) ? inside : [folder];
    return { path: folder, paths, count: inside.length };
  });
}

/** The folders that contain a path, outermost first. */
function foldersOf(path: string): string[] {
  return [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index));
}

function deepestWithMost(files: readonly string[]): string {
  return [...groupBy(files.flatMap(foldersOf), (folder) => folder)]
    .filter(([, { length }]) => length > MAX_NEW_FILES && length >= MOST * files.length)
    .map(([folder]) => folder).sort((a, b) => b.length - a.length)[0]!;
}
