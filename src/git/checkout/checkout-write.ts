/** Writes the files of a tree into a work tree that agentq owns. */
import { AgentqError, isAgentqError } from "../../errors.ts";
import { releaseBuffers } from "../../platform/memory.ts";
import type { AttributeLookup } from "../paths/attributes.ts";
import { conversionFor, toWorkTree } from "../paths/eol.ts";
import type { StatData } from "../index/file-stat.ts";
import { namingObject } from "../objects/object-size.ts";
import { quotePath } from "../paths/path-quote.ts";
import { isSymlinkMode, MODE } from "../objects/tree.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import type { ObjectReader, RawObject } from "../types.ts";
import type { WorkTree } from "../worktree/work-tree.ts";
import type { WorkTreeSettings } from "../worktree/work-tree-settings.ts";

/** Writes one file or link, converted as its attributes require. */
export function writeLeaf(
  files: WorkTree,
  objects: ObjectReader,
  settings: WorkTreeSettings,
  attributes: AttributeLookup,
  leaf: TreeLeaf,
): StatData {
  const { path, mode, oid } = leaf;
  const object = readLeaf(objects, leaf);
  const { type, large } = object;
  if (type !== "blob") {
    throw new AgentqError("repository-corrupt", `${quotePath(path)} is a ${type}, not a blob.`, {
      details: { path: quotePath(path), oid },
    });
  }
  const isExecutable = mode === MODE.executable;
  if (large && isPlain(leaf, settings, attributes)) {
    return makeRoom(files, path, () => files.createFile(path, large, isExecutable));
  }
  const { data } = object;
  if (isSymlinkMode(mode)) {
    return makeRoom(
      files,
      path,
      () => settings.symlinks ? files.createLink(path, data) : files.createFile(path, data, false),
    );
  }
  const content = toWorkTree(data, conversionFor(attributes.of(path), settings.eol), oid);
  return makeRoom(files, path, () => files.createFile(path, content, isExecutable));
}

function readLeaf(objects: ObjectReader, { oid, path }: TreeLeaf): RawObject {
  try {
    return objects.read(oid);
  } catch (error) {
    throw namingObject(error, { oid, path: quotePath(path) });
  }
}

/** Whether a leaf is a regular file that needs no conversion. */
export function isPlain(
  { path, mode }: TreeLeaf,
  settings: WorkTreeSettings,
  attributes: AttributeLookup,
): boolean {
  if (isSymlinkMode(mode)) return false;
  const { lineEnds, encoding, ident } = conversionFor(attributes.of(path), settings.eol);
  return !lineEnds.endsWith("-crlf") && encoding === null && !ident;
}

/** Creates one file without conversion. Returns null on any failure. */
export function writePlain(
  files: WorkTree,
  objects: ObjectReader,
  leaf: TreeLeaf,
): StatData | null {
  try {
    const object = objects.read(leaf.oid);
    if (!object.large) releaseBuffers(object.data.length);
    return object.type === "blob"
      ? files.createFile(leaf.path, object.large ?? object.data, leaf.mode === MODE.executable)
      : null;
  } catch {
    return null;
  }
}

/** Runs `create`. If it fails because something is in the way, removes that and tries once more. */
export function makeRoom<T>(files: WorkTree, path: string, create: () => T): T {
  try {
    return create();
  } catch (error) {
    const obstacle = isAgentqError(error, "io-error") ? files.obstacle(path) : null;
    if (obstacle === null) throw error;
    files.remove(obstacle.path);
    return create();
  }
}
