/** Replaces single entries of a tree. */
import {
  compareTreeEntries,
  isTreeMode,
  MODE,
  parseTree,
  serializeTree,
} from "../../../git/objects/tree.ts";
import type { Oid } from "../../../git/types.ts";
import { formatOf, isEmptyTree } from "../../../git/objects/object-format.ts";
import { NOTHING, type Version } from "../../../merge/entry.ts";
import type { Overlay } from "../../../merge/overlay.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import type { ConflictStage } from "../../../merge/types.ts";

/** `tree` with what `source` has at each of `paths`. */
export function withPathsOf(
  objects: Overlay,
  tree: Oid,
  source: Oid,
  paths: ReadonlySet<string>,
): Oid {
  const lookup = treePaths(objects);
  return [...paths].reduce(
    (edited, path) => withEntry(objects, edited, path.split("/"), lookup.at(source, path)),
    tree,
  );
}

/** `tree` with one side's version of each conflicted path. */
export function withStage(
  objects: Overlay,
  tree: Oid,
  stages: readonly ConflictStage[],
  side: ConflictStage["stage"],
): Oid {
  const deletions = stages.map(({ path }) => ({ ...NOTHING, path }));
  return [...deletions, ...stages.filter(({ stage }) => stage === side)].reduce(
    (edited, version) => withEntry(objects, edited, version.path.split("/"), version),
    tree,
  );
}

/** `tree` with `version` at a path. A mode of 0 deletes the entry. */
function withEntry(objects: Overlay, tree: Oid, [name, ...rest]: string[], version: Version): Oid {
  const entries = isEmptyTree(tree) ? [] : parseTree(objects.read(tree).data, tree);
  const below = entries.find(({ path, mode }) => path === name && isTreeMode(mode));
  const { mode, oid } = rest.length === 0 ? version : {
    mode: MODE.tree,
    oid: withEntry(objects, below?.oid ?? formatOf(tree).emptyTree, rest, version),
  };
  const changed = entries.filter(({ path }) => path !== name);
  if (mode !== 0 && !isEmptyTree(oid)) changed.push({ mode, oid, path: name! });
  return objects.write("tree", serializeTree(changed.sort(compareTreeEntries)));
}
