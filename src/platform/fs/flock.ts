/**
 * File locks with flock(2). The lock belongs to the open file, so the kernel releases it when the process
 * exits for any reason. Every process on the same kernel and file system sees it, even from another
 * container.
 *
 * `node:fs` has no flock. Deno has its own call, and Bun calls libc. Where neither is available, files
 * cannot be locked or tested for locks.
 */
import fs, { constants } from "node:fs";
import { type IntFunction, libcFunction } from "../libc.ts";
import { quietly } from "../quietly.ts";

/** A locked file. It stays locked until it is closed or the process ends. */
export interface LockedFile {
  append(text: string): void;
  /** Changes the permissions. `mode` maps the current bits to the new ones. */
  share(mode: (now: number) => number): void;
  close(): void;
}

const LOCK_SH = 1;
const LOCK_EX = 2;
const LOCK_NB = 4;

/** Creates a file and locks it exclusively. On failure, returns null and leaves no file behind. */
export function createLocked(path: string): LockedFile | null {
  const { Deno } = globalThis as unknown as { Deno?: DenoLike };
  if (Deno) return createWithDeno(Deno, path);
  const flock = libcFlock();
  if (flock === null) return null;
  let fd: number;
  try {
    // The runtime sets O_CLOEXEC, so child processes inherit neither the file nor its lock.
    fd = fs.openSync(path, "wx", 0o666);
  } catch {
    return null;
  }
  if (flock(fd, LOCK_EX | LOCK_NB) !== 0) {
    fs.closeSync(fd);
    quietly(() => fs.unlinkSync(path));
    return null;
  }
  return {
    append: (text) => void fs.writeSync(fd, text),
    share(mode) {
      const now = fs.fstatSync(fd).mode & 0o7777;
      if (mode(now) !== now) fs.fchmodSync(fd, mode(now));
    },
    close: () => fs.closeSync(fd),
  };
}

/**
 * Takes a shared lock on an existing file. Success proves that no process holds it exclusively.
 * @returns `held` if a process holds it exclusively, or null if that cannot be determined
 */
export function lockShared(path: string): { close(): void } | "held" | null {
  const { Deno } = globalThis as unknown as { Deno?: DenoLike };
  try {
    if (Deno) {
      const file = Deno.openSync(path, { read: true });
      if (file.tryLockSync(false)) return file;
      file.close();
      return "held";
    }
    const flock = libcFlock();
    if (flock === null) return null;
    const { O_RDONLY, O_NONBLOCK, O_NOFOLLOW } = constants;
    const fd = fs.openSync(path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW);
    if (flock(fd, LOCK_SH | LOCK_NB) === 0) return { close: () => fs.closeSync(fd) };
    fs.closeSync(fd);
    return "held";
  } catch {
    return null;
  }
}

/**
 * Locks an open file until it is closed, without waiting.
 * @returns false if a conflicting lock is held, or null if locking is unavailable
 */
export function lockOpen(fd: number, how: "exclusive" | "shared"): boolean | null {
  const flock = libcFlock();
  if (flock === null || !isOfTheSystem(fd)) return null;
  return flock(fd, (how === "exclusive" ? LOCK_EX : LOCK_SH) | LOCK_NB) === 0;
}

/** Whether {@link lockOpen} is available. The first call loads libc, so that later locks are fast. */
export function canLockOpen(): boolean {
  return libcFlock() !== null;
}

interface DenoFile {
  writeSync(data: Uint8Array): number;
  tryLockSync(exclusive: boolean): boolean;
  close(): void;
}
interface DenoLike {
  openSync(path: string, options: Readonly<Record<string, boolean>>): DenoFile;
}

function createWithDeno(Deno: DenoLike, path: string): LockedFile | null {
  let file: DenoFile;
  try {
    file = Deno.openSync(path, { read: true, write: true, createNew: true });
  } catch {
    return null;
  }
  try {
    if (!file.tryLockSync(true)) throw new Error("locked by another");
  } catch {
    file.close();
    quietly(() => fs.unlinkSync(path));
    return null;
  }
  return {
    append: (text) => void file.writeSync(new TextEncoder().encode(text)),
    share(mode) {
      const now = fs.lstatSync(path).mode & 0o7777;
      if (mode(now) !== now) fs.chmodSync(path, mode(now));
    },
    close: () => file.close(),
  };
}

let found: IntFunction | null | undefined;

/** Loaded on first use, which takes 0.1 ms. Deno needs it too: its own call works only on files that it opened. */
const libcFlock = (): IntFunction | null =>
  found === undefined ? found = libcFunction("flock", 2) : found;

/** Whether `fd` is a real kernel descriptor. Some versions of Deno use their own numbers. */
function isOfTheSystem(fd: number): boolean {
  if (!("Deno" in globalThis)) return true;
  try {
    const [ours, theirs] = [
      fs.fstatSync(fd, { bigint: true }),
      fs.statSync(`/proc/self/fd/${fd}`, { bigint: true }),
    ];
    return ours.dev === theirs.dev && ours.ino === theirs.ino;
  } catch {
    return false;
  }
}
