/** A set of paths in a file of the git directory. It holds byte strings, each followed by NUL. */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join } from "node:path";
import { ioError, replaceFileDurable } from "../../platform/fs/durable.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import type { WorkTree } from "./work-tree.ts";
import { readIfPresent } from "../files.ts";

/** @throws `io-error` */
export function readPaths(file: string): Set<string> {
  return new Set(readIfPresent(file)?.toString("latin1").split("\0").slice(0, -1));
}

/** @throws `io-error` */
export function addPaths(file: string, paths: readonly string[]): void {
  if (paths.length === 0) return;
  const known = readPaths(file);
  const added = paths.filter((path) => !known.has(path)).map((path) => `${path}\0`);
  try {
    fs.appendFileSync(file, added.join(""), "latin1");
  } catch (error) {
    throw ioError("write", file, error);
  }
}

/** Lists the files that their user has kept out of git, but that no ignore rule covers. */
const UNIGNORED = "AGENTQ_UNIGNORED";

/** @throws `io-error` */
export const readUnignored = (gitDir: string): Set<string> => readPaths(join(gitDir, UNIGNORED));

/** @throws `io-error` */
export const noteUnignored = (gitDir: string, paths: readonly string[]): void =>
  addPaths(join(gitDir, UNIGNORED), paths);

/** Forgets the files that are gone or tracked, so that a later file of the same name counts as new. @throws `io-error` */
export function pruneUnignored(
  gitDir: string,
  files: WorkTree,
  tracked: readonly TreeLeaf[],
): void {
  const paths = readUnignored(gitDir);
  if (paths.size === 0) return;
  const trackedPaths = new Set(tracked.map(({ path }) => path));
  const kept = [...paths].filter((path) => !trackedPaths.has(path) && files.glance(path) !== null);
  if (kept.length === paths.size) return;
  const content = Buffer.from(kept.map((path) => `${path}\0`).join(""), "latin1");
  replaceFileDurable(join(gitDir, UNIGNORED), content, { mode: 0o644 });
}
