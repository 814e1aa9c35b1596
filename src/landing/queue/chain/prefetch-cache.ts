/** Holds prefetched commits, undecoded, until they are needed. The oldest are evicted first. */
import { Buffer } from "node:buffer";
import type { Oid } from "../../../git/types.ts";
import { OID_PATTERN } from "../../../git/objects/object-format.ts";

const FIRST_PARENT = new RegExp(`^tree ${OID_PATTERN}\nparent (${OID_PATTERN})\n`);

export interface PrefetchCache {
  /** Removes and returns the content of `oid`, if it was prefetched. */
  take(oid: Oid): Uint8Array | undefined;
  /** Stores up to `count` first-parent ancestors of `oid` from `arrived`. */
  addAncestors(oid: Oid, arrived: ReadonlyMap<Oid, Uint8Array>, count: number): void;
}

/** Keeps up to `limit` bytes. */
export function createPrefetchCache(limit: number): PrefetchCache {
  const commits = new Map<Oid, Uint8Array>();
  let total = 0;
  const take = (oid: Oid) => {
    const content = commits.get(oid);
    if (content !== undefined && commits.delete(oid)) total -= content.length;
    return content;
  };
  return {
    take,
    addAncestors(oid, arrived, count) {
      let at = firstParent(arrived.get(oid));
      for (let left = count; left > 0 && at !== undefined; left--) {
        const content = arrived.get(at);
        if (content === undefined) break;
        take(at);
        // Copy it, because it may be a view of a whole pack.
        commits.set(at, new Uint8Array(content));
        total += content.length;
        at = firstParent(content);
      }
      for (const oldest of commits.keys()) {
        if (total <= limit) break;
        take(oldest);
      }
    },
  };
}

/** The first parent is on the second line of every valid commit. */
function firstParent(content: Uint8Array | undefined): Oid | undefined {
  const start = Buffer.from(content?.subarray(0, 256) ?? []).toString("latin1");
  return FIRST_PARENT.exec(start)?.[1];
}

const MAX_GENERATIONS = 256;
/** The window's limit, estimated from the current entry's size. It is half of the prefetch cache. */
const MAX_BYTES = 512 * 1024;

export interface ReadAheadWindow {
  /** Records a step from `from`, of size `bytes`, to `to`. Returns the generations to request on a miss. */
  step(from: Oid, to: Oid, bytes: number): number;
  /** Records that the last step made a request. */
  requested(generations: number): void;
}

/** Sizes the read-ahead of walks along one chain. The window doubles each time it is used up. */
export function createReadAheadWindow(): ReadAheadWindow {
  let at: Oid | null = null;
  let size = 0;
  let used = 0;
  return {
    step(from, to, bytes) {
      if (from !== at) size = used = 0;
      at = to;
      const next = ++used >= size ? 2 * size : 1;
      return Math.max(1, Math.min(next, MAX_GENERATIONS, Math.floor(MAX_BYTES / bytes)));
    },
    requested(generations) {
      size = generations;
      used = 0;
    },
  };
}
