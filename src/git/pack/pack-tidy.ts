/**
 * Keeps the number of packs small. Each push or fetch adds a small pack. When there are many, their entries
 * are copied into one pack, as deltas where possible, and the small packs are removed.
 *
 *   list candidates ─▶ install the new pack with a .keep file ─▶ list again ─▶ unlink .idx, then .pack
 *     ─▶ remove a stale multi-pack-index ─▶ remove the .keep file
 *
 * Git and agentq each remove a pack because its objects are in another, and they share no lock. Two rules stop them
 * from removing each other's copy:
 *
 * - Only agentq's own packs are candidates, because git never writes their names again (`pack-name.ts`).
 * - The new pack is kept until the old ones are gone. Otherwise `git gc --keep-largest-pack` could rely on an old
 *   pack, and remove the new one.
 *
 * If a candidate disappears, the attempt ends. A reader that finds a pack missing lists the directory again, as git
 * does. Packs with a .keep, .bitmap or .mtimes file, or in a multi-pack-index, are left alone. Promisor packs are
 * combined separately, into a new promisor pack.
 */
import { Buffer } from "node:buffer";
import { readFileSync, statSync } from "node:fs";
import { AgentqError, isAgentqError } from "../../errors.ts";
import { crc32 } from "../../platform/compress.ts";
import { createHash } from "../../platform/hash.ts";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";
import { indexedPacks } from "./multi-pack-index.ts";
import { oidBytes } from "../objects/oid.ts";
import { deltify } from "./pack-deltify.ts";
import { withKeep } from "./pack-keep.ts";
import { isOwnPack } from "./pack-name.ts";
import { type StoreOptions, storeWritten } from "./pack-store.ts";
import { OFS_DELTA, type PackedEntry, packHeader, REF_DELTA } from "./pack-write.ts";
import { backdatePack, removeStaleMultiPackIndex } from "./stale-multi-pack-index.ts";
import { OID_PATTERN, SHA1 } from "../objects/object-format.ts";
import type { ObjectFormat } from "../types.ts";
import { discard, namesIn, writeAll } from "../files.ts";

const PACK_FILE = new RegExp(String.raw`^(pack-${OID_PATTERN})\.(.+)$`);

/** The number of small packs at which they are combined. */
const MANY = 32;
/** Fewer packs are combined if they take this many bytes besides the largest, because each may repeat a large file. */
const SEVERAL = 8;
const SEVERAL_BYTES = 2 * 1024 * 1024;
/** Packs of this size or larger are not combined. */
const SMALL = 4 * 1024 * 1024;

interface Candidate {
  readonly name: string;
  readonly data: Buffer;
  /** The entries, sorted by offset. */
  readonly entries: readonly PackedEntry[];
}

/**
 * Combines the small packs that agentq wrote in a directory, when there are many.
 * @returns how many packs were replaced by one
 */
export function tidyPacks(
  packDirectory: string,
  sharedMode = 0,
  format: ObjectFormat = SHA1,
): number {
  // Git may have finished its index only after the last call.
  removeStaleMultiPackIndex(packDirectory);
  return tidyKind(packDirectory, sharedMode, false, format) +
    tidyKind(packDirectory, sharedMode, true, format);
}

function tidyKind(
  packDirectory: string,
  sharedMode: number,
  promisor: boolean,
  format: ObjectFormat,
): number {
  const sizes = smallPacks(packDirectory, promisor);
  if (sizes === null || !isWorthCombining([...sizes.values()])) return 0;
  const candidates: Candidate[] = [];
  try {
    for (const name of sizes.keys()) {
      const candidate = readCandidate(packDirectory, name, format);
      if (candidate) candidates.push(candidate);
    }
    if (candidates.length < 2) return 0;
    return withKeep(packDirectory, (keep) => {
      for (const { name } of candidates) backdatePack(`${packDirectory}/${name}.pack`);
      combine(packDirectory, candidates, format, { sharedMode, promisor, keep });
      return removeCombined(packDirectory, candidates, promisor);
    });
  } catch (error) {
    // Another process combined or repacked these packs first. No objects are lost, so it is safe to stop.
    const cause = isAgentqError(error) ? error.cause : error;
    if ((cause as { code?: string } | undefined)?.code === "ENOENT") return 0;
    throw errnoOf(error) === null ? error : ioError("combine the packs in", packDirectory, error);
  }
}

/** Removes the candidates that have not been kept or indexed in the meantime, and returns their number. */
function removeCombined(
  packDirectory: string,
  candidates: readonly Candidate[],
  promisor: boolean,
): number {
  const removable = smallPacks(packDirectory, promisor);
  const removed = candidates.filter(({ name }) => removable?.has(name));
  for (const { name } of removed) {
    // Remove the index first, so that readers stop looking for the pack.
    for (const suffix of ["idx", "rev", "pack", "promisor"]) {
      discard(`${packDirectory}/${name}.${suffix}`);
    }
  }
  removeStaleMultiPackIndex(packDirectory);
  return removed.length;
}

function isWorthCombining(sizes: readonly number[]): boolean {
  if (sizes.length >= MANY) return true;
  const total = sizes.reduce((sum, size) => sum + size, 0);
  return sizes.length >= SEVERAL && total - Math.max(...sizes) >= SEVERAL_BYTES;
}

/** Returns the sizes of agentq's complete small packs by name (`pack-…`, without suffix), or null if none may be combined now. */
function smallPacks(packDirectory: string, promisor: boolean): Map<string, number> | null {
  const files = namesIn(packDirectory);
  if (files.length < 2 * SEVERAL) return null;
  const indexed = indexedPacks(packDirectory, files);
  if (indexed === null) return null;
  const suffixes = new Map<string, string[]>();
  for (const file of files) {
    const match = PACK_FILE.exec(file);
    if (!match || !isOwnPack(file) || indexed.has(match[1]!)) continue;
    const list = suffixes.get(match[1]!);
    if (list) list.push(match[2]!);
    else suffixes.set(match[1]!, [match[2]!]);
  }
  const names = [...suffixes].filter(([, has]) =>
    has.includes("idx") && has.includes("pack") &&
    has.includes("promisor") === promisor &&
    has.every((suffix) => ["idx", "pack", "rev", "promisor"].includes(suffix))
  ).map(([name]) => name).sort();
  const sizeOf = (name: string): number =>
    statSync(`${packDirectory}/${name}.pack`, { throwIfNoEntry: false })?.size ?? SMALL;
  return new Map(
    names.map((name) => [name, sizeOf(name)] as const).filter(([, size]) => size < SMALL),
  );
}

/** Reads a pack and its entries. Returns null if the pack is damaged or does not match its index. */
function readCandidate(
  packDirectory: string,
  name: string,
  format: ObjectFormat,
): Candidate | null {
  const { bytes } = format;
  const data = readFileSync(`${packDirectory}/${name}.pack`);
  const index = readFileSync(`${packDirectory}/${name}.idx`);
  if (index.length < 1072 || index.readUInt32BE(0) !== 0xff744f63 || index.readUInt32BE(4) !== 2) {
    return null;
  }
  const count = index.readUInt32BE(8 + 255 * 4);
  const end = data.length - bytes;
  if (data.length < 12 + bytes || data.readUInt32BE(8) !== count) return null;
  if (index.length !== 1032 + count * (bytes + 8) + 2 * bytes) return null;
  if (!createHash(format.name).update(data.subarray(0, end)).digest().equals(data.subarray(end))) {
    return null;
  }
  const entries: PackedEntry[] = [];
  for (let i = 0; i < count; i++) {
    const offset = index.readUInt32BE(1032 + count * (bytes + 4) + i * 4);
    if (offset < 12 || offset >= end) return null;
    entries.push({
      oid: index.toString("hex", 1032 + i * bytes, 1032 + i * bytes + bytes),
      offset,
      crc: index.readUInt32BE(1032 + count * bytes + i * 4),
    });
  }
  entries.sort((a, b) => a.offset - b.offset);
  const intact = entries.every(({ offset, crc }, i) =>
    crc32(data.subarray(offset, entries[i + 1]?.offset ?? end)) >>> 0 === crc
  );
  return intact ? { name, data, entries } : null;
}

function combine(
  packDirectory: string,
  candidates: readonly Candidate[],
  format: ObjectFormat,
  options: StoreOptions,
): void {
  const chunks = new Map<string, Buffer>();
  for (const { data, entries: own } of candidates) {
    const byOffset = new Map(own.map((entry) => [entry.offset, entry.oid]));
    for (const [i, entry] of own.entries()) {
      // Take every object, including delta bases, from the first pack that has it. This rules out delta cycles.
      if (chunks.has(entry.oid)) continue;
      const end = own[i + 1]?.offset ?? data.length - format.bytes;
      chunks.set(entry.oid, movable(data, entry.offset, end, byOffset));
    }
  }
  deltify(chunks);
  const entries: PackedEntry[] = [];
  let offset = 12;
  for (const [oid, chunk] of chunks) {
    entries.push({ oid, offset, crc: crc32(chunk) });
    offset += chunk.length;
  }
  const body = Buffer.concat([packHeader(chunks.size), ...chunks.values()]);
  const checksum = createHash(format.name).update(body).digest();
  storeWritten(packDirectory, options, (fd) => {
    writeAll(fd, Buffer.concat([body, checksum]));
    return { checksum, entries };
  });
}

/** Returns an entry's bytes. An offset delta is rewritten as a ref delta, which is valid at any position. */
function movable(
  data: Buffer,
  start: number,
  end: number,
  byOffset: ReadonlyMap<number, string>,
): Buffer {
  if (((data[start]! >> 4) & 7) !== OFS_DELTA) return data.subarray(start, end);
  let at = start;
  while (data[at]! >= 0x80) at++;
  const header = Buffer.from(data.subarray(start, ++at));
  header[0] = (header[0]! & 0x8f) | (REF_DELTA << 4);
  let distance = data[at]! & 0x7f;
  while (data[at++]! >= 0x80) distance = (distance + 1) * 128 + (data[at]! & 0x7f);
  const base = byOffset.get(start - distance);
  if (base === undefined) {
    throw new AgentqError(
      "repository-corrupt",
      "A pack has a delta whose base is not in that pack.",
    );
  }
  return Buffer.concat([header, oidBytes(base), data.subarray(at, end)]);
}
