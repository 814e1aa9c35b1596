/**
 * Reads and writes the whole index file, using the same lock file as git.
 *
 *   create <index>.lock (nobody else writes) ─▶ read <index> ─▶ write a file beside it
 *     ─▶ rename it over <index> ─▶ remove <index>.lock
 *
 * The lock names its owner (see file/ref-lock.ts), so it can be broken when the owner has died. The rename
 * is atomic, so readers need no lock. As in git, it is not synced by default: an index damaged by a power
 * cut fails its checksum and can be rebuilt from the files.
 */
import fs from "node:fs";
import { dirname, join, relative } from "node:path";
import { AgentqError } from "../../errors.ts";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";
import { showLife } from "../../platform/process/liveness.ts";
import { readWithTime, type Timestamp } from "./file-stat.ts";
import { describeOwner, readLock } from "../transport/file/ref-lock.ts";
import { buryDead } from "../transport/file/orphans.ts";
import { compareEntries, type IndexContent, parseIndex } from "./index-format.ts";
import { serializeIndex } from "./index-write.ts";
import { expandIndex } from "./sparse-index.ts";
import type { ObjectFormat, ObjectReader } from "../types.ts";
import { removeFile } from "../../platform/fs/remove-file.ts";
import { removeAbandoned, temporaryPath } from "../../platform/fs/temporary.ts";
import { SHA1 } from "../objects/object-format.ts";
import { readIfPresent, withFile, writeAll } from "../files.ts";
import { takeLock } from "../transport/file/single-lock.ts";

export interface IndexFile extends IndexContent {
  /** The index file's mtime, used to detect racily clean entries. Null if there is no index. */
  readonly timestamp: Timestamp | null;
}

const EMPTY: IndexFile = { entries: [], cacheTree: null, timestamp: null };

/**
 * Reads an index. A missing file counts as empty. A sparse index is expanded to one entry per file, so `objects` must
 * have the trees of its sparse directories.
 * @throws `index-corrupt`, `index-unsupported`, `io-error`, `object-missing`
 */
export function readIndex(path: string, objects: ObjectReader): IndexFile {
  return expandIndex(objects, readSparseIndex(path, objects.format));
}

/**
 * Like {@link readIndex}, but leaves each sparse directory as a single entry.
 * @throws `index-corrupt`, `index-unsupported`, `io-error`
 */
export function readSparseIndex(path: string, format: ObjectFormat = SHA1): IndexFile {
  // A split index marks the shared file's racy entries itself, so its mtime is valid for both files.
  const shared = (checksum: string) =>
    readIfPresent(join(dirname(path), `sharedindex.${checksum}`));
  try {
    const { data, timestamp } = readWithTime(path);
    return { ...parseIndex(data, path, shared, format), timestamp };
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return EMPTY;
    throw ioError("read", path, error);
  }
}

/** A held index lock. The first call of `commit` or `release` releases it. */
export interface IndexLock {
  /**
   * Sorts the entries and replaces the index. With `sync`, the file is synced before the rename.
   * @throws `io-error`, with the old index still in place and the lock released
   */
  commit(content: IndexContent, options?: { sync?: boolean }): void;
  /** Releases the lock without changing the index. Does nothing after `commit`. */
  release(): void;
}

/** The repository of an index. Given when a process in another container may need to break the lock. */
export interface IndexHome {
  readonly gitDir: string;
  readonly objects: { readonly packDirectory: string; readonly format?: ObjectFormat };
}

/**
 * Takes `<path>.lock`. A lock left by a killed agentq is broken if its owner is proven dead. If the owner passed
 * `home`, that can also be proven from another container on the same kernel.
 * @throws `index-locked` when git or another agentq holds it (or a git died holding it)
 */
export function lockIndex(
  path: string,
  home: IndexHome | null = null,
  format: ObjectFormat | undefined = home?.objects.format,
): IndexLock {
  const lockPath = `${path}.lock`;
  const life = home && showLife(home.gitDir, (mode) => mode);
  life?.note([relative(home!.gitDir, lockPath)]);
  const lock = takeLock(lockPath, home === null ? undefined : { lives: home.gitDir, life });
  if (lock === null) {
    const owner = describeOwner(readLock(lockPath), home?.gitDir);
    throw new AgentqError("index-locked", `The index is locked by ${lockPath}: ${owner}.`, {
      details: { path: lockPath },
    });
  }
  if (home !== null) buryDead(home.gitDir, home.objects.packDirectory, life);
  removeAbandoned(dirname(path), ["index.agentq-"]);
  const temp = temporaryPath(dirname(path), "index.agentq-");
  let held = true;
  const release = () => {
    if (!held) return;
    held = false;
    lock.release();
  };
  return {
    release,
    commit(content, options = {}) {
      if (!held) throw new AgentqError("internal", `The lock of ${path} was already released.`);
      try {
        const entries = sorted(content.entries);
        const data = serializeIndex({ entries, cacheTree: content.cacheTree }, format);
        withFile(temp, "wx", (fd) => {
          writeAll(fd, data, 0);
          keepPermissions(fd, path);
          if (options.sync) fs.fsyncSync(fd);
        });
        fs.renameSync(temp, path);
      } catch (error) {
        removeFile(temp);
        throw ioError("write", path, error);
      } finally {
        release();
      }
    },
  };
}

/** A shared repository's index stays readable and writable for its group. */
function keepPermissions(fd: number, path: string): void {
  const old = fs.statSync(path, { throwIfNoEntry: false });
  if (old === undefined) return;
  if ((fs.fstatSync(fd).mode & 0o777) !== (old.mode & 0o777)) fs.fchmodSync(fd, old.mode & 0o777);
}

function sorted(entries: IndexContent["entries"]): IndexContent["entries"] {
  for (let i = 1; i < entries.length; i++) {
    if (compareEntries(entries[i - 1]!, entries[i]!) >= 0) {
      return [...entries].sort(compareEntries);
    }
  }
  return entries;
}
