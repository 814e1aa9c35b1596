/** Recognises v1 queue directories by the files that `@openclaw/fs-safe` creates. */
import { join, sep } from "node:path";
import { AgentqError } from "../../errors.ts";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";
import type { FileStat, FileSystem } from "../../platform/fs/files.ts";
import { FILE_MODE, NAMESPACE } from "../layout.ts";
import type { StoreSite } from "../sites.ts";

/** Names that occur only in a v1 queue. */
const V1_OWN = /^\.fs-safe-(?:retirements|transfer-[0-9a-f]{32}\.lock)$/;
/** The names of message files: an ID, and a suffix for the message's state. */
const PENDING = /^[A-Za-z0-9_-][A-Za-z0-9._-]*\.json$/;
const TAKEN = /^[A-Za-z0-9_-][A-Za-z0-9._-]*\.(?:processing|delivered)$/;
/** The temporary files that v1 writes and then renames. */
export const TEMPORARY = /\.[0-9]+\.[0-9a-f-]{36}\.tmp$/;
/** The default name of a queue's dead-letter directory. */
export const FAILED = "failed";
/** One component of a queue name, which is a directory name in v1. */
const QUEUE_PART = /^[A-Za-z0-9_-](?:[A-Za-z0-9._-]{0,98}[A-Za-z0-9_-])?$/;
/** The manifest and configuration files of other programs. */
export const MANIFEST =
  /^(?:package(?:-lock)?|[jt]sconfig(?:\.[a-z]+)?|deno|composer|angular|manifest)\.json$/;

const MAX_DEPTH = 8;
/** A directory tree with more entries than this is assumed not to be a queue directory. */
const MAX_ENTRIES = 10_000;

/**
 * Returns the relative path of an entry which shows that `directory` is or contains a v1 queue, or null.
 *
 * In the directory itself, any message file counts. Subdirectories may hold unrelated JSON, so there only entries
 * specific to v1 count: a claimed or delivered message, a lock, or the dead-letter directory that every queue created
 * through `v1:DIR` has. Symlinks and hidden directories are not followed.
 *
 * If there are no other files, a matching name is enough. If there are, as in a source tree, the file must also look as
 * if v1 wrote it: mode 0600 and no final newline, which editors and package managers would add.
 */
export function findV1Mark(files: FileSystem<StoreSite>, directory: string): string | null {
  const { own, messages, letters, mixed } = survey(files, directory);
  if (own !== null) return own;
  const counts = (path: string) => {
    const name = path.slice(path.lastIndexOf(sep) + 1);
    return (!mixed && !MANIFEST.test(name)) || isWrittenByV1(files, join(directory, path));
  };
  const message = messages.find(counts);
  if (message !== undefined) return message;
  return letters.find((path) => {
    const within = list(files, join(directory, path), false);
    if (within.length === 0) return isPrivate(files, join(directory, path));
    return within.every((name) => PENDING.test(name) && counts(join(path, name)));
  }) ?? null;
}

interface Survey {
  /** An entry whose name only v1 uses, or null. */
  own: string | null;
  /** Files named like messages, and directories named like a dead-letter directory. */
  readonly messages: string[];
  readonly letters: string[];
  /** Whether there are files that v1 did not create, or too many entries to examine. */
  mixed: boolean;
}

function survey(files: FileSystem<StoreSite>, directory: string): Survey {
  const found: Survey = { own: null, messages: [], letters: [], mixed: false };
  let level = [""];
  let entries = 0;
  for (let depth = 0; depth <= MAX_DEPTH && level.length > 0; depth++) {
    const below: string[] = [];
    for (const place of level) {
      const names = list(files, join(directory, place), depth === 0);
      entries += names.length;
      if (entries > MAX_ENTRIES && depth > 0) return { ...found, mixed: true };
      const own = names.find((name) => V1_OWN.test(name));
      if (own !== undefined) return { ...found, own: join(place, own) };
      const kinds = new Map(
        names.map((name) => [name, stat(files, join(directory, place, name))?.kind]),
      );
      const isFile = (name: string) => kinds.get(name) === "file";
      const directories = names.filter((name) =>
        kinds.get(name) === "directory" && QUEUE_PART.test(name) && !PENDING.test(name)
      );
      const taken = names.filter((name) => TAKEN.test(name) && isFile(name));
      const pending = names.filter((name) => PENDING.test(name) && isFile(name));
      for (const name of depth === 0 ? [...taken, ...pending] : taken) {
        found.messages.push(join(place, name));
      }
      const known = new Set([...directories, ...taken, ...pending]);
      const foreign = names.filter((name) => !known.has(name) && !TEMPORARY.test(name));
      found.mixed ||= foreign.some((name) => !name.startsWith(NAMESPACE));
      if (directories.includes(FAILED) && foreign.every((name) => name.startsWith("."))) {
        found.letters.push(join(place, FAILED));
      }
      for (const name of directories) if (name !== FAILED) below.push(join(place, name));
    }
    level = below;
  }
  return found;
}

/** Whether the path is a regular file with mode 0600 and no final newline. */
export function isWrittenByV1(files: FileSystem<StoreSite>, path: string): boolean {
  const found = stat(files, path);
  if (found?.kind !== "file") return false;
  if (files.hasModes && found.mode !== FILE_MODE) return false;
  // A file that is too large to be another program's configuration, or is unreadable, is assumed to be v1's.
  if (found.size > MAX_READ_BYTES) return true;
  try {
    const fd = files.openRead(path);
    try {
      return files.readAll(fd, found.size, MAX_READ_BYTES).at(-1) !== LINE_FEED;
    } finally {
      files.close(fd);
    }
  } catch (error) {
    if (errnoOf(error) === null) throw error;
    return true;
  }
}

const MAX_READ_BYTES = 1024 * 1024;
const LINE_FEED = 10;

export function isPrivate(files: FileSystem<StoreSite>, path: string): boolean {
  return !files.hasModes || ((stat(files, path)?.mode ?? 0o777) & 0o077) === 0;
}

/** The error for a directory of v1 queues that was given as a v2 store. */
export function v1Directory(root: string, mark: string): AgentqError {
  const message = `${root} looks like a v1 queue directory because it contains ${mark}`;
  return new AgentqError("v1-directory", message, { details: { path: root, mark } });
}

function list(files: FileSystem<StoreSite>, path: string, required: boolean): string[] {
  try {
    return files.readdir(path);
  } catch (error) {
    if (required) throw ioError("list", path, error);
    return [];
  }
}

function stat(files: FileSystem<StoreSite>, path: string): FileStat | null {
  try {
    return files.lstat(path);
  } catch (error) {
    if (errnoOf(error) === null) throw error;
    return null;
  }
}
