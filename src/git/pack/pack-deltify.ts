/**
 * Replaces whole entries of a pack with deltas against each other. A pack records no paths, so the versions of a file
 * are found by their similar size, and by a few samples of their content.
 *
 * Entries are visited from the largest to the smallest, and a base is always an earlier one. So no cycle can arise.
 */
import { Buffer } from "node:buffer";
import { nodeZlib } from "../../platform/builtins.ts";
import { deflate } from "../../platform/compress.ts";
import { oidBytes } from "../objects/oid.ts";
import type { Oid } from "../types.ts";
import { makeDelta } from "./delta-make.ts";
import { applyDelta } from "./delta.ts";
import { entryHeader, REF_DELTA } from "./pack-write.ts";
import { formatOf } from "../objects/object-format.ts";

/** An entry that takes fewer bytes than this is not worth the work. */
const MIN_PACKED_BYTES = 1024;
const MAX_OBJECT_BYTES = 16 * 2 ** 20;
/** The work is synchronous, so it ends after this many inflated bytes. */
const MAX_TOTAL_BYTES = 128 * 2 ** 20;
/** How many of the next larger entries are tried as a base. */
const WINDOW = 8;
/** The longest chain of deltas that a reader must follow. */
const MAX_DEPTH = 50;
const SAMPLES = 8;
const SAMPLE_BYTES = 32;

interface Entry {
  readonly oid: Oid;
  readonly type: number;
  readonly size: number;
  /** What follows the type and the size. */
  readonly body: Buffer;
}

interface Base extends Entry {
  readonly data: Buffer;
  readonly depth: number;
}

/** @param packed the bytes of each entry, which are replaced in place. Deltas must name their base by id. */
export function deltify(packed: Map<Oid, Buffer>): void {
  const entries = [...packed].map(([oid, bytes]) => parseEntry(oid, bytes));
  const chains = longestChains(entries);
  const whole = entries.filter(({ type, size, body }) =>
    type !== REF_DELTA && body.length >= MIN_PACKED_BYTES && size <= MAX_OBJECT_BYTES
  ).sort((a, b) => b.size - a.size);
  let window: Base[] = [];
  let inflated = 0;
  for (const entry of whole) {
    inflated += entry.size;
    if (inflated > MAX_TOTAL_BYTES) return;
    const data: Buffer = nodeZlib().inflateSync(entry.body);
    const room = MAX_DEPTH - (chains.get(entry.oid) ?? 0);
    let depth = 0;
    for (const base of window) {
      const bytes = base.type === entry.type && base.depth < room ? deltaEntry(base, data) : null;
      if (bytes === null || bytes.length > entry.body.length / 2) continue;
      packed.set(entry.oid, bytes);
      depth = base.depth + 1;
      break;
    }
    window = [{ ...entry, data, depth }, ...window].slice(0, WINDOW);
  }
}

function parseEntry(oid: Oid, bytes: Buffer): Entry {
  const length = bytes.findIndex((byte) => byte < 0x80) + 1;
  const high = bytes.subarray(1, length).reduceRight((size, byte) => size * 128 + (byte & 0x7f), 0);
  const first = bytes[0]!;
  return {
    oid,
    type: (first >> 4) & 7,
    size: high * 16 + (first & 15),
    body: bytes.subarray(length),
  };
}

/** For each base, the length of the longest chain of deltas that depends on it. */
function longestChains(entries: readonly Entry[]): Map<Oid, number> {
  const deltas = entries.filter(({ type }) => type === REF_DELTA);
  const bases = new Map(
    deltas.map(({ oid, body }) => [oid, body.toString("hex", 0, formatOf(oid).bytes)]),
  );
  const chains = new Map<Oid, number>();
  for (const { oid } of deltas) {
    let base = bases.get(oid);
    for (let length = 1; base !== undefined && length <= MAX_DEPTH; length++) {
      chains.set(base, Math.max(length, chains.get(base) ?? 0));
      base = bases.get(base);
    }
  }
  return chains;
}

function deltaEntry(base: Base, data: Buffer): Buffer | null {
  const delta = looksSimilar(base.data, data) ? makeDelta(base.data, data, data.length >> 1) : null;
  // The delta is about to replace the only copy of the object.
  if (delta === null || !applyDelta(base.data, delta)?.equals(data)) return null;
  return Buffer.concat([entryHeader(REF_DELTA, delta.length), oidBytes(base.oid), deflate(delta)]);
}

/** Rules out most pairs much faster than an attempt at a delta does. */
function looksSimilar(base: Buffer, data: Buffer): boolean {
  let misses = 0;
  for (let i = 0; i < SAMPLES && misses <= SAMPLES / 2; i++) {
    const start = Math.floor(data.length * i / SAMPLES);
    if (!base.includes(data.subarray(start, start + SAMPLE_BYTES))) misses++;
  }
  return misses <= SAMPLES / 2;
}
