/** What only the C library of macOS can tell or do. Numbers and layouts are those of its public headers. */
import { Buffer } from "node:buffer";
import { IS_MACOS, lazyLibcFunction } from "./libc.ts";

/** On Intel, the plain name is an older call with another structure. */
const STATFS = process.arch === "x64" ? "statfs64" : "statfs";
const statfs = lazyLibcFunction(STATFS, ["buffer", "buffer"]);
const sigaction = lazyLibcFunction("sigaction", ["int", "buffer", "buffer"]);
const fcntl = lazyLibcFunction("fcntl", ["int", "int"]);

const STATFS_BYTES = 2168;
const F_FSTYPENAME_OFFSET = 72;

/** The name of the file system that holds `path`, such as `apfs` or `smbfs`, or null if it is unknown. */
export function fileSystemName(path: string): string | null {
  const result = Buffer.alloc(STATFS_BYTES);
  if (!IS_MACOS || statfs(Buffer.from(`${path}\0`), result) !== 0) return null;
  return result.toString("latin1", F_FSTYPENAME_OFFSET, result.indexOf(0, F_FSTYPENAME_OFFSET));
}

const SIG_IGN = 1n;

/** Whether this process ignores a signal, or null if that is unknown. */
export function isSignalIgnored(signal: number): boolean | null {
  // The handler comes first, followed by a mask and flags of four bytes each.
  const action = new BigUint64Array(2);
  return IS_MACOS && sigaction(signal, null, action) === 0 ? action[0] === SIG_IGN : null;
}

const F_FULLFSYNC = 51;

/**
 * Flushes the cache of the drive that holds `fd`, which fsync on macOS does not do. That also makes every earlier
 * fsync on the drive durable. Returns false on other systems, and if the file system refuses, as SMB may.
 */
export function flushDrive(fd: number): boolean {
  return IS_MACOS && fcntl(fd, F_FULLFSYNC) === 0;
}
