/** What a tree holds at one path, and the parts of a path. */
import {
  isFileMode,
  isGitlinkMode,
  isSymlinkMode,
  isTreeMode,
  MODE,
  type TreeEntry,
} from "../git/objects/tree.ts";
import type { Oid } from "../git/types.ts";

/** A file, symbolic link, submodule or directory. */
export interface Version {
  readonly mode: number;
  readonly oid: Oid;
}

/** A version and its path, a byte string. Here "file" includes symbolic links and submodules. */
export interface File extends Version {
  readonly path: string;
}

/** The version at a path that does not exist. */
export const NOTHING: Version = { mode: 0, oid: "" };

export const isRegular = isFileMode;
export const isDirectory = isTreeMode;
export const isLink = isSymlinkMode;
export const isSubmodule = isGitlinkMode;

export const exists = (version: Version): boolean => version.mode !== 0;

export const sameVersion = (a: Version, b: Version): boolean =>
  a.mode === b.mode && a.oid === b.oid;

/** Whether both are regular files, both links or both submodules. */
export const sameKind = (a: Version, b: Version): boolean =>
  a.mode === b.mode || isRegular(a.mode) && isRegular(b.mode);

const OWNER_MAY_EXECUTE = 0o100;

/** Maps the modes of old repositories, such as `0o100664`, to those in {@link MODE}. */
export function canonicalMode(mode: number): number {
  if (isDirectory(mode)) return MODE.tree;
  if (isLink(mode)) return MODE.symlink;
  if (!isRegular(mode)) return MODE.gitlink;
  return mode & OWNER_MAY_EXECUTE ? MODE.executable : MODE.file;
}

/** What a tree's entry holds, unless that is a directory. */
export const fileIn = (entry: TreeEntry | undefined): Version =>
  entry && !isDirectory(entry.mode) ? { mode: canonicalMode(entry.mode), oid: entry.oid } : NOTHING;

/** The directory that holds a path. The root is "". */
export function directoryOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf("/")));
}

export function baseName(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** The directories above a path, nearest first and without the root. */
export function* ancestorsOf(path: string): Iterable<string> {
  for (let above = directoryOf(path); above !== ""; above = directoryOf(above)) yield above;
}
