/**
 * Writes packs, either as a stream to send or together with an index for a local object store.
 *
 *   "PACK" version count │ entry… │ checksum of all before
 *   entry: type and size (7 bits a byte, low first) │ base (deltas only) │ zlib stream
 */
import { Buffer } from "node:buffer";
import { AgentqError } from "../../errors.ts";
import { crc32, deflate } from "../../platform/compress.ts";
import { createHash } from "../../platform/hash.ts";
import { makeDelta } from "./delta-make.ts";
import type { Enumerated } from "../history/enumerate.ts";
import { type ChunkedBlob, deflateBlob } from "../objects/chunked-blob.ts";
import { asBuffer, oidBytes } from "../objects/oid.ts";
import type { ObjectFormat, ObjectReader, ObjectType, Oid, RawObject } from "../types.ts";
import { formatOf, isEmptyTree } from "../objects/object-format.ts";

/** Object types, indexed by their type number in a pack. Number 0 is invalid. */
export const TYPES: readonly (ObjectType | null)[] = [null, "commit", "tree", "blob", "tag"];
export const OFS_DELTA = 6;
export const REF_DELTA = 7;
const DEFAULT_LEVEL = 6;

/** The size range in which deltas are tried. Smaller objects gain nothing, and larger ones need too much memory. */
const DELTA_MIN = 128;
const DELTA_MAX = 64 * 1024 * 1024;

/** The data that a pack index stores for one entry. */
export interface PackedEntry {
  readonly oid: Oid;
  readonly offset: number;
  readonly crc: number;
}

export interface PackOptions {
  /** Default: that of the listed objects. */
  readonly format?: ObjectFormat | undefined;
  /**
   * Allows deltas against objects outside the pack (the `base` of each listed object). The receiver must have those
   * bases and complete the pack, so use this only for packs that are sent.
   */
  readonly thin?: boolean;
  /** Called for every entry, in pack order. */
  readonly onEntry?: (entry: PackedEntry) => void;
  /** The zlib compression level. It defaults to zlib's default, as in git. */
  readonly level?: number;
}

/** Encodes an entry's header: its type and inflated size. */
export function entryHeader(type: number, size: number): Buffer {
  const bytes = [(type << 4) | (size % 16)];
  for (let rest = Math.floor(size / 16); rest > 0; rest = Math.floor(rest / 128)) {
    bytes[bytes.length - 1]! |= 0x80;
    bytes.push(rest % 128);
  }
  return Buffer.from(bytes);
}

/** The first twelve bytes of a pack. */
export function packHeader(count: number): Buffer {
  const header = Buffer.from("PACK\0\0\0\x02\0\0\0\0", "latin1");
  header.writeUInt32BE(count, 8);
  return header;
}

/**
 * Yields a pack of the listed objects in chunks, with at most one object in memory at a time. The last chunk is the pack's
 * checksum, which is also the return value.
 */
export function* writePack(
  objects: ObjectReader,
  list: readonly Enumerated[],
  options: PackOptions = {},
): Generator<Buffer, Buffer, undefined> {
  const { format = formatOf(list[0]?.oid) } = options;
  const hash = createHash(format.name);
  let offset = 0;
  const header = packHeader(list.length);
  hash.update(header);
  offset += header.length;
  yield header;
  for (const item of list) {
    let crc = 0;
    const start = offset;
    for (const chunk of entryOf(objects, item, options)) {
      hash.update(chunk);
      crc = crc32(chunk, crc);
      offset += chunk.length;
      yield chunk;
    }
    options.onEntry?.({ oid: item.oid, offset: start, crc });
  }
  const checksum = hash.digest();
  yield checksum;
  return checksum;
}

function entryOf(objects: ObjectReader, item: Enumerated, options: PackOptions): Iterable<Buffer> {
  const object: RawObject = isEmptyTree(item.oid)
    ? { type: "tree", data: Buffer.alloc(0) }
    : objects.read(item.oid);
  const { type, large } = object;
  if (type !== item.type) {
    throw new AgentqError(
      "repository-corrupt",
      `Object ${item.oid} is a ${type}, not a ${item.type}.`,
    );
  }
  if (large && !(options.thin && item.base && large.size <= DELTA_MAX)) {
    return largeEntry(large, options.level);
  }
  const { data } = object;
  if (options.thin && item.base && data.length >= DELTA_MIN && data.length <= DELTA_MAX) {
    const base = baseOf(objects, item.base, type);
    const delta = base && makeDelta(base, data, data.length >> 1);
    if (delta) {
      return [
        entryHeader(REF_DELTA, delta.length),
        oidBytes(item.base),
        deflate(delta, options.level),
      ];
    }
  }
  return [entryHeader(TYPES.indexOf(type), data.length), deflate(data, options.level)];
}

function* largeEntry(blob: ChunkedBlob, level = DEFAULT_LEVEL): Generator<Buffer> {
  yield entryHeader(TYPES.indexOf("blob"), blob.size);
  for (const piece of deflateBlob(blob, { level, hasHeader: false })) yield asBuffer(piece);
}

function baseOf(objects: ObjectReader, oid: Oid, type: ObjectType): Uint8Array | null {
  if (isEmptyTree(oid) || !objects.has(oid)) return null;
  const { type: baseType, size } = objects.stat(oid);
  return baseType === type && size <= DELTA_MAX ? objects.read(oid).data : null;
}

/** The entries of a pack in columns. An object for each entry would take ten times the memory. */
export interface EntryTable {
  /** The binary id of each entry. */
  readonly ids: Buffer;
  readonly offsets: Float64Array;
  readonly crcs: Uint32Array;
}

/** A table with the rows of `before`, followed by `entries`. */
export function entryTable(entries: readonly PackedEntry[], before?: EntryTable): EntryTable {
  const start = before?.offsets.length ?? 0;
  const count = start + entries.length;
  const bytes = start > 0 ? before!.ids.length / start : formatOf(entries[0]?.oid).bytes;
  const table = {
    ids: Buffer.alloc(count * bytes),
    offsets: new Float64Array(count),
    crcs: new Uint32Array(count),
  };
  before?.ids.copy(table.ids);
  table.offsets.set(before?.offsets ?? []);
  table.crcs.set(before?.crcs ?? []);
  entries.forEach(({ oid, offset, crc }, i) => {
    table.ids.write(oid, (start + i) * bytes, "hex");
    table.offsets[start + i] = offset;
    table.crcs[start + i] = crc;
  });
  return table;
}

/** The index (version 2) of a pack with these entries. */
export function packIndexBytes(
  entries: EntryTable | readonly PackedEntry[],
  packChecksum: Buffer,
): Buffer {
  const format = formatOf(asBuffer(packChecksum).toString("hex"));
  const { bytes } = format;
  const table = "ids" in entries ? entries : entryTable(entries);
  const count = table.offsets.length;
  const sorted = new Uint32Array(count).map((_, row) => row).sort((a, b) => {
    let byte = 0;
    while (byte < bytes - 1 && table.ids[a * bytes + byte] === table.ids[b * bytes + byte]) byte++;
    return table.ids[a * bytes + byte]! - table.ids[b * bytes + byte]!;
  });
  const large = table.offsets.filter((offset) => offset >= 0x80000000);
  const out = Buffer.alloc(8 + 1024 + count * (bytes + 8) + large.length * 8 + 2 * bytes);
  out.writeUInt32BE(0xff744f63, 0);
  out.writeUInt32BE(2, 4);
  const ids = 8 + 1024;
  const crcs = ids + count * bytes;
  const offsets = crcs + count * 4;
  const larges = offsets + count * 4;
  let nextLarge = 0;
  const fan = new Uint32Array(256);
  sorted.forEach((row, i) => {
    const offset = table.offsets[row]!;
    table.ids.copy(out, ids + i * bytes, row * bytes, row * bytes + bytes);
    fan[out[ids + i * bytes]!]!++;
    out.writeUInt32BE(table.crcs[row]!, crcs + i * 4);
    if (offset < 0x80000000) out.writeUInt32BE(offset, offsets + i * 4);
    else {
      out.writeUInt32BE(0x80000000 + nextLarge, offsets + i * 4);
      out.writeBigUInt64BE(BigInt(offset), larges + nextLarge++ * 8);
    }
  });
  let total = 0;
  for (let i = 0; i < 256; i++) out.writeUInt32BE(total += fan[i]!, 8 + i * 4);
  const end = out.length - 2 * bytes;
  asBuffer(packChecksum).copy(out, end);
  createHash(format.name).update(out.subarray(0, end + bytes)).digest().copy(out, end + bytes);
  return out;
}
