/** The lines of output that name a commit's new and deleted files. */
import { treeOf } from "../../../git/objects/commit.ts";
import { isTreeMode } from "../../../git/objects/tree.ts";
import { shownPath } from "../../../git/paths/path-quote.ts";
import type { ObjectReader, Oid } from "../../../git/types.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { abridged } from "../../../platform/format.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { groupBy } from "../../../platform/group-by.ts";
import type { CommitDocument } from "./schemas.ts";

const LISTED = 10;

/** A new folder with several files is one entry, so that it cannot push another file off the list. */
export function addedAndDeleted(
  { files, parents, amended }: CommitDocument,
  objects: ObjectReader,
): string[] {
  const trees = treePaths(objects);
  const previous = amended ?? parents[0];
  const before = previous && treeOf(objects, previous);
  const isNew = (folder: string): boolean =>
    !before || !isTreeMode(trees.at(before, byteString(folder)).mode);
  const newFolderOf = (path: string): string | undefined =>
    [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index)).find(isNew);
  const having = (status: string): string[] =>
    files.filter((file) => file.status === status).map(({ path }) => path);

  const added = [...groupBy(having("added"), (path) => newFolderOf(path) ?? path)]
    .map(([folder, paths]) =>
      paths.length === 1
        ? shownPath(paths[0]!)
        : `${shownPath(`${folder}/`)} (${paths.length} files)`
    );
  const deleted = having("deleted").map((path) => shownPath(path));
  return [...lineOf("added", added), ...lineOf("deleted", deleted)];
}

/** Only the new files that none of the merged commits has, because the others are not the resolver's. */
export function addedInMerge(
  made: CommitDocument,
  merged: readonly Oid[],
  objects: ObjectReader,
): string[] {
  const trees = treePaths(objects);
  const sides = merged.map((oid) => treeOf(objects, oid));
  const files = made.files.filter(({ status, path }) =>
    status === "added" && sides.every((tree) => !trees.at(tree, byteString(path)).mode)
  );
  return addedAndDeleted({ ...made, files }, objects);
}

function lineOf(label: string, entries: readonly string[]): string[] {
  return entries.length === 0 ? [] : [`${label}: ${abridged(entries, LISTED)}`];
}
