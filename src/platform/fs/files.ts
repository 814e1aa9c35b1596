/**
 * The file operations that durable state uses, as an interface. This file implements it with `node:fs`,
 * and the tests implement it with a simulated disk that can lose power.
 *
 * Each call that changes or syncs a file names its call site, so that tests can inject a crash or an
 * error at every one. Calls are synchronous unless the disk can run several at once, and they throw
 * system errors with their `code`.
 */
import fs, { constants } from "node:fs";
import { flushDrive } from "../macos.ts";
import { atOnce, later } from "./parallel.ts";
import { canLockOpen, lockOpen } from "./flock.ts";
import { hold, letGo } from "./held.ts";
import { kernelFileSystem } from "./this-kernel.ts";

export type FileKind = "file" | "directory" | "symlink" | "other";

/** The result of lstat or fstat. `dev` and `ino` are bigints, so that they are exact. */
export interface FileStat {
  readonly dev: bigint;
  readonly ino: bigint;
  readonly kind: FileKind;
  /** Permission bits only (`mode & 0o777`). */
  readonly mode: number;
  readonly links: number;
  readonly uid: number;
  readonly size: number;
  /** The time of the last change of any kind, in nanoseconds. It is only compared for equality. */
  readonly ctimeNs: bigint;
  /** The time of the last data change. It is also compared, because Deno reports ctime only in whole seconds. */
  readonly mtimeNs: bigint;
}

/** A handle on an open file. On the real file system, it is the file descriptor. */
export type Descriptor = number;

export interface FileSystem<Site extends string = string> {
  /** Whether permission bits and owners mean anything on this platform. */
  readonly hasModes: boolean;
  /** The owner of newly created files, or null on a platform without user ids. */
  readonly uid: number | null;

  /** Returns null if the path does not exist. */
  lstat(path: string): FileStat | null;
  fstat(fd: Descriptor): FileStat;
  /** O_RDONLY | O_NOFOLLOW | O_NONBLOCK, so that a FIFO without a writer does not block. */
  openRead(path: string): Descriptor;
  /** Reads from the start, up to `limit` + 1 bytes so that an oversized file is detected. `size` is from fstat. */
  readAll(fd: Descriptor, size: number, limit: number): Uint8Array;
  readdir(path: string): string[];
  close(fd: Descriptor): void;

  /** O_CREAT | O_EXCL | O_NOFOLLOW | O_RDWR. */
  create(site: Site, path: string, mode: number): Descriptor;
  /** Writes at offset 0. Several pieces are written in order, without concatenating them first. */
  write(site: Site, fd: Descriptor, content: Uint8Array | readonly Uint8Array[]): void;
  mkdir(site: Site, path: string, mode: number): void;
  chmod(site: Site, path: string, mode: number): void;
  rename(site: Site, from: string, to: string): void;
  unlink(site: Site, path: string): void;
  rmdir(site: Site, path: string): void;
  sync(site: Site, fd: Descriptor): void;
  /** Opens the directory, fsyncs it, closes it. */
  syncDirectory(site: Site, path: string): void;

  /**
   * Returns the file system type of `path` if its `flock` locks are visible to every process that can see its files,
   * even in other containers. Otherwise returns null.
   */
  flockable(path: string): number | null;
  /**
   * Locks an open file with flock(2), without waiting, until its descriptor is closed or the process exits. Returns
   * false if a conflicting lock is held, and null if locking is unavailable.
   */
  flock(fd: Descriptor, how: "exclusive" | "shared"): boolean | null;

  /** Runs `create` on another thread, so that two files can be created at once where that is slow. */
  createLater(site: Site, path: string, mode: number): Promise<Descriptor>;
  /**
   * Writes the whole content of a new, empty file and starts writeback without waiting for it. Returns the descriptor
   * to sync, which replaces `fd`.
   */
  writeEarly(site: Site, fd: Descriptor, path: string, bytes: Uint8Array): Descriptor;
  /**
   * Runs the syncs concurrently, because a disk can commit them together. Resolves when all have finished, with each
   * one's error or null, in the order given.
   */
  syncAll(requests: readonly SyncRequest<Site>[]): Promise<unknown[]>;
  /**
   * Opens a file that is about to be deleted, so that the system frees it only when `letGo` closes it. `dev` is its
   * device. Returns null if that is impossible or would leave a file behind.
   */
  hold(path: string, dev: bigint): Descriptor | null;
  /** Closes held files on other threads. Resolves as soon as more may be held, and never rejects. */
  letGo(held: readonly Descriptor[]): Promise<void>;
}

/** An open file, or a directory by its path. */
export type SyncTarget = { readonly fd: Descriptor } | { readonly directory: string };
/** One request of `syncAll`. */
export type SyncRequest<Site extends string = string> = SyncTarget & { readonly site: Site };

const NOFOLLOW = constants.O_NOFOLLOW ?? 0;
const DIRECTORY = constants.O_DIRECTORY ?? 0;
const READ = constants.O_RDONLY | NOFOLLOW | (constants.O_NONBLOCK ?? 0);
const CREATE = constants.O_CREAT | constants.O_EXCL | constants.O_RDWR | NOFOLLOW;

/** The real file system. */
export const nodeFiles: FileSystem = {
  hasModes: process.platform !== "win32",
  uid: process.geteuid?.() ?? null,

  lstat(path) {
    const stat = fs.lstatSync(path, { bigint: true, throwIfNoEntry: false });
    return stat === undefined ? null : toStat(stat);
  },
  fstat: (fd) => toStat(fs.fstatSync(fd, { bigint: true })),
  openRead: (path) => retried(() => fs.openSync(path, READ)),
  readAll(fd, size, limit) {
    let buffer = new Uint8Array(Math.min(size, limit) + 1);
    let length = 0;
    while (length <= limit) {
      if (length === buffer.length) {
        const larger = new Uint8Array(Math.min(buffer.length * 2, limit + 1));
        larger.set(buffer);
        buffer = larger;
      }
      const room = buffer.length - length;
      const count = retried(() => fs.readSync(fd, buffer, length, room, length));
      length += count;
      // A regular file returns a short read only at its end.
      if (count < room) break;
    }
    return buffer.subarray(0, length);
  },
  readdir: (path) => fs.readdirSync(path),
  close: (fd) => fs.closeSync(fd),

  create: (_site, path, mode) => retried(() => fs.openSync(path, CREATE, mode)),
  write(_site, fd, content) {
    if (content instanceof Uint8Array) writeWhole(fd, content);
    else writePieces(fd, content);
  },
  mkdir: (_site, path, mode) => fs.mkdirSync(path, { mode }),
  chmod: (_site, path, mode) => fs.chmodSync(path, mode),
  rename: (_site, from, to) => fs.renameSync(from, to),
  unlink: (_site, path) => fs.unlinkSync(path),
  rmdir: (_site, path) => fs.rmdirSync(path),
  sync: (_site, fd) => syncFile(fd),
  syncDirectory: (_site, path) => syncDirectory(path),

  flockable(path) {
    const type = kernelFileSystem(path);
    return type !== null && canLockOpen() ? type : null;
  },
  flock: lockOpen,

  createLater: (_site, path, mode) => later((done) => fs.open(path, CREATE, mode, done)),
  writeEarly(_site, fd, path, bytes) {
    if (process.platform !== "linux") {
      writeWhole(fd, bytes);
      return fd;
    }
    // Truncating an empty file changes nothing, but ext4, XFS and btrfs start writeback of a truncated file when it is
    // closed. Many files are thus in flight before the first sync. The second descriptor is opened before the close, so
    // that it receives any writeback errors.
    fs.ftruncateSync(fd, 0);
    writeWhole(fd, bytes);
    const toSync = retried(() => fs.openSync(path, READ));
    fs.closeSync(fd);
    return toSync;
  },
  async syncAll(requests) {
    const settled = await Promise.allSettled(atOnce(requests, syncNow, syncLater));
    return settled.map((one) => one.status === "rejected" ? one.reason : null);
  },
  hold,
  letGo,
};

/** Makes an open file or directory durable. */
function syncFile(fd: Descriptor): void {
  retried(() => fs.fsyncSync(fd));
  flushDrive(fd);
}

async function syncFileLater(fd: Descriptor): Promise<void> {
  await later<void>((done) => fs.fsync(fd, done));
  flushDrive(fd);
}

function syncNow(request: SyncRequest): void {
  if ("fd" in request) syncFile(request.fd);
  else syncDirectory(request.directory);
}

/** Runs the sync on another thread. */
async function syncLater(request: SyncTarget): Promise<void> {
  if ("fd" in request) return await syncFileLater(request.fd);
  if (process.platform === "win32") return;
  const fd = openDirectory(request.directory);
  try {
    await syncFileLater(fd);
  } finally {
    fs.closeSync(fd);
  }
}

function syncDirectory(path: string): void {
  // Windows has no way to flush a directory; NTFS journals the entries itself.
  if (process.platform === "win32") return;
  const fd = openDirectory(path);
  try {
    syncFile(fd);
  } finally {
    fs.closeSync(fd);
  }
}

function openDirectory(path: string): Descriptor {
  return retried(() => fs.openSync(path, constants.O_RDONLY | DIRECTORY | NOFOLLOW));
}

function writeWhole(fd: Descriptor, bytes: Uint8Array, position = 0): void {
  let written = 0;
  while (written < bytes.length) {
    const left = bytes.length - written;
    written += retried(() => fs.writeSync(fd, bytes, written, left, position + written));
  }
}

/** The number of buffers that every system accepts in one writev call. */
const MAX_PIECES = 1024;

function writePieces(fd: Descriptor, pieces: readonly Uint8Array[]): void {
  let position = 0;
  for (let from = 0; from < pieces.length; from += MAX_PIECES) {
    const together = pieces.slice(from, from + MAX_PIECES);
    let written = retried(() => fs.writevSync(fd, together, position));
    for (const piece of together) {
      // A full disk causes a short write. Writing the rest raises the error.
      if (written < piece.length) writeWhole(fd, piece.subarray(written), position + written);
      written = Math.max(0, written - piece.length);
      position += piece.length;
    }
  }
}

/** Retries on EINTR. A signal may interrupt these calls on FUSE and network file systems, and a retry is safe. */
function retried<T>(call: () => T): T {
  while (true) {
    try {
      return call();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EINTR") throw error;
    }
  }
}

function toStat(stat: fs.BigIntStats): FileStat {
  return {
    dev: stat.dev,
    ino: stat.ino,
    kind: stat.isFile()
      ? "file"
      : stat.isDirectory()
      ? "directory"
      : stat.isSymbolicLink()
      ? "symlink"
      : "other",
    mode: Number(stat.mode) & 0o777,
    links: Number(stat.nlink),
    uid: Number(stat.uid),
    size: Number(stat.size),
    ctimeNs: stat.ctimeNs,
    mtimeNs: stat.mtimeNs,
  };
}

/** Whether both have the same device and inode. */
export function sameFile(a: FileStat, b: FileStat): boolean {
  return a.dev === b.dev && a.ino === b.ino;
}
