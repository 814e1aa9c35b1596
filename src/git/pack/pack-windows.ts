/**
 * Reads packs and their indexes through windows kept in one size-limited cache, with a limited number of
 * open files. No file is read whole or memory-mapped.
 */
import { Buffer } from "node:buffer";
import { closeSync, fstatSync, openSync } from "node:fs";
import { AgentqError } from "../../errors.ts";
import { createBoundedCache } from "../objects/bounded-cache.ts";
import { cannot, codeOf, readAt } from "../files.ts";

/** The largest slice that is cached, in bytes. */
const KEEP = 256 * 1024;

/** The distance between cached windows. Each window is twice this long, so that an entry fits in one of them. */
const STRIDE = 64 * 1024;

/** The size of the first read in a region, which is enough for a commit and its neighbours. */
const FIRST = 4096;

/** Thrown when a listed file no longer exists, usually because another process repacked. */
export class FileVanished extends Error {
  constructor(readonly path: string) {
    super(`${path} is gone`);
  }
}

export interface SliceFile {
  readonly path: string;
  /** Bytes in the file. */
  size(): number;
  /** Reads exactly these bytes. They are cached by offset, so always use the same length for a given offset. */
  chunk(offset: number, length: number): Buffer;
  /** Reads up to `length` bytes at `offset` (fewer at the end of the file). Nearby reads share a cached window. */
  window(offset: number, length: number): Buffer;
  close(): void;
}

export interface SlicePool {
  open(path: string): SliceFile;
  /** Closes every descriptor and forgets every slice; files opened from the pool stay usable. */
  clear(): void;
}

interface Window {
  readonly start: number;
  readonly data: Buffer;
}

/** `budget` is the cache size in bytes. `maxOpen` limits the number of open file descriptors. */
export function createSlicePool(budget: number, maxOpen = 128): SlicePool {
  const cache = createBoundedCache(budget);
  const descriptors = new Map<string, { fd: number; size: number }>();

  function descriptor(path: string): { fd: number; size: number } {
    const known = descriptors.get(path);
    if (known) return known;
    let fd: number;
    try {
      fd = openSync(path, "r");
    } catch (cause) {
      const code = codeOf(cause);
      if (code === "ENOENT" || code === "ESTALE") throw new FileVanished(path);
      throw cannot(`open ${path}`, cause, { path });
    }
    const opened = { fd, size: fstatSync(fd).size };
    for (const [oldest, { fd: old }] of descriptors) {
      if (descriptors.size < maxOpen) break;
      closeSync(old);
      descriptors.delete(oldest);
    }
    descriptors.set(path, opened);
    return opened;
  }

  function readFrom(path: string, offset: number, length: number): Buffer {
    const { fd } = descriptor(path);
    try {
      return readAt(fd, offset, length);
    } catch (cause) {
      if (codeOf(cause) !== "ESTALE") throw cannot(`read ${path}`, cause, { path });
      forget(path);
      throw new FileVanished(path);
    }
  }

  function forget(path: string): void {
    const known = descriptors.get(path);
    if (!known) return;
    descriptors.delete(path);
    closeSync(known.fd);
  }

  function open(path: string): SliceFile {
    // The most recently used slice serves most calls, so checking it first avoids a cache lookup.
    let last: Window | undefined;
    const chunks = cache.part<Window>();
    const windows = cache.part<Window>();
    const chunk = (offset: number, length: number): Buffer => {
      if (last && last.start === offset && last.data.length === length) return last.data;
      const hit = chunks.get(offset);
      if (hit && hit.data.length === length) return (last = hit).data;
      const data = readFrom(path, offset, length);
      if (data.length < length) {
        throw new AgentqError("repository-corrupt", `${path} is cut off.`, { details: { path } });
      }
      last = { start: offset, data };
      if (length <= KEEP) chunks.set(offset, last, length);
      return data;
    };
    const inside = (window: Window | undefined, offset: number, length: number) =>
      window && offset >= window.start && offset + length <= window.start + window.data.length
        ? window.data.subarray(offset - window.start, offset - window.start + length)
        : undefined;
    const window = (offset: number, wanted: number): Buffer => {
      const length = Math.max(0, Math.min(wanted, descriptor(path).size - offset));
      const again = inside(last, offset, length);
      if (again) return again;
      if (length > STRIDE) return readFrom(path, offset, length);
      const region = Math.floor(offset / STRIDE);
      const hit = windows.get(region);
      const found = inside(hit, offset, length);
      if (found) {
        last = hit;
        return found;
      }
      // The whole region is read only for a reader that moves through it. For scattered reads it would be wasted.
      last = hit === undefined || Math.abs(offset - hit.start) > 2 * FIRST
        ? { start: offset, data: readFrom(path, offset, Math.max(length, FIRST)) }
        : { start: region * STRIDE, data: readFrom(path, region * STRIDE, 2 * STRIDE) };
      windows.set(region, last, last.data.length);
      return inside(last, offset, length) ?? last.data.subarray(offset - last.start);
    };
    return {
      path,
      size: () => descriptor(path).size,
      chunk,
      window,
      close: () => {
        last = undefined;
        chunks.clear();
        windows.clear();
        forget(path);
      },
    };
  }

  return {
    open,
    clear() {
      for (const { fd } of descriptors.values()) closeSync(fd);
      descriptors.clear();
      cache.clear();
    },
  };
}
