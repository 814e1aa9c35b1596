/**
 * Records the untracked files that a checkout has taken the ignore rule from, and what they held then.
 * Such a file is local data while it stays the same. Once it changes, it may be work.
 */
import type { BigIntStats } from "node:fs";
import { join } from "node:path";
import { createHash, hash } from "../../platform/hash.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import { addPaths, readPaths, writePaths } from "./path-list.ts";
import { isDenied } from "./unreadable.ts";
import type { WorkTree } from "./work-tree.ts";

const PATHS = "AGENTQ_UNIGNORED";
/** Its entries are `STAMP DIGEST PATH`. Of several for one path, the last counts. */
const CONTENTS = "AGENTQ_UNIGNORED_CONTENTS";
const ENTRY = /^(\S+) (\S+) (.+)$/s;
/** As a digest, it matches every content. */
const ANY = "*";
const PIECE_BYTES = 1 << 20;

interface Content {
  /** While this stays the same, the file need not be read again. */
  readonly stamp: string;
  readonly digest: string;
}

/** @throws `io-error` */
export const readUnignored = (gitDir: string): Set<string> => readPaths(join(gitDir, PATHS));

/** Without `files`, no content is recorded, so the files count as changed. @throws `io-error` */
export function noteUnignored(gitDir: string, paths: readonly string[], files?: WorkTree): void {
  const entries = paths.flatMap((path) => {
    const stat = files && statOf(files, path);
    return stat ? `${stampOf(stat)} ${digestOf(files, path, stat)} ${path}` : [];
  });
  addPaths(join(gitDir, CONTENTS), entries);
  addPaths(join(gitDir, PATHS), paths);
}

/** Notes files that stay local data, however they change. @throws `io-error` */
export function noteLocalData(gitDir: string, paths: readonly string[]): void {
  addPaths(join(gitDir, CONTENTS), paths.map((path) => `${ANY} ${ANY} ${path}`));
  addPaths(join(gitDir, PATHS), paths);
}

/** Those of the noted paths whose files no longer have the recorded content. @throws `io-error` */
export function changedSinceUnignored(
  gitDir: string,
  files: WorkTree,
  paths: readonly string[],
): string[] {
  if (paths.length === 0) return [];
  const contents = readContents(gitDir);
  return paths.filter((path) => {
    const [stat, recorded] = [statOf(files, path), contents.get(path)];
    // A directory is a nested repository, whose files no commit here would hold.
    if (stat === null || stat.isDirectory()) return false;
    if (recorded === undefined) return true;
    if (recorded.digest === ANY) return false;
    return recorded.stamp !== stampOf(stat) && recorded.digest !== digestOf(files, path, stat);
  });
}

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
  const contents = readContents(gitDir);
  writePaths(join(gitDir, PATHS), kept);
  writePaths(
    join(gitDir, CONTENTS),
    kept.flatMap((path) => {
      const content = contents.get(path);
      return content ? `${content.stamp} ${content.digest} ${path}` : [];
    }),
  );
}

function readContents(gitDir: string): Map<string, Content> {
  const contents = new Map<string, Content>();
  for (const entry of readPaths(join(gitDir, CONTENTS))) {
    const [, stamp, digest, path] = ENTRY.exec(entry) ?? [];
    if (path !== undefined) contents.set(path, { stamp: stamp!, digest: digest! });
  }
  return contents;
}

function statOf(files: WorkTree, path: string): BigIntStats | null {
  try {
    return files.lstat(path);
  } catch (error) {
    if (isDenied(error)) return null;
    throw error;
  }
}

const stampOf = ({ size, mtimeNs, ctimeNs }: BigIntStats): string =>
  `${size}:${mtimeNs}:${ctimeNs}`;

/** For what cannot be read, the stamp stands in. */
function digestOf(files: WorkTree, path: string, stat: BigIntStats): string {
  if (stat.isSymbolicLink()) return hash("sha256", files.readLink(path));
  if (!stat.isFile()) return stampOf(stat);
  const digest = createHash("sha256");
  const size = Number(stat.size);
  const buffer = new Uint8Array(Math.min(size, PIECE_BYTES));
  try {
    for (let position = 0; position < size; position += buffer.length) {
      digest.update(buffer.subarray(0, files.readAt(path, buffer, position)));
    }
  } catch (error) {
    if (isDenied(error)) return stampOf(stat);
    throw error;
  }
  return digest.digest("hex");
}
