/**
 * Copies blobs out of another repository's packs without inflating or compressing them.
 *
 *   the index matches its checksum ─▶ the entry matches the CRC in the index ─▶ its bytes go into a new pack
 *
 * Git verifies the entries that it reuses in the same way. Only the wanted blobs are copied, so a delta whose base
 * is not among them is compressed again.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { crc32, deflate } from "../../platform/compress.ts";
import { errnoOf } from "../../platform/fs/durable.ts";
import { SHA1 } from "../objects/object-format.ts";
import { oidBytes } from "../objects/oid.ts";
import { pacer } from "../repository/pacer.ts";
import type { FetchTarget, ObjectFormat, Oid } from "../types.ts";
import { entryAt } from "./pack-entry.ts";
import { type LocatedEntry, locateEntries } from "./pack-layout.ts";
import { fileSource, type PackSource } from "./pack-source.ts";
import { installPack, sealPack, temporaryFile } from "./pack-store.ts";
import { entryHeader, type PackedEntry, packHeader, REF_DELTA, TYPES } from "./pack-write.ts";
import { discard, writeAll } from "../files.ts";

/** An index is read whole, which pays only if it has at most this many bytes for each wanted object. */
const INDEX_BYTES_PER_OBJECT = 512;
/** A larger entry is left to the caller, which can stream it. */
const MAX_ENTRY_BYTES = 8 * 2 ** 20;
/** The size at which a new pack is complete. An interrupted copy loses no more than this. */
const PACK_BYTES = 64 * 2 ** 20;
const BUFFER_BYTES = 2 ** 20;

interface Copy {
  readonly from: FetchTarget;
  readonly into: FetchTarget;
  readonly format: ObjectFormat;
  readonly pause: () => Promise<void> | undefined;
}

/**
 * Copies those of `oids` that are intact blobs in a pack.
 * @returns the other ids
 * @throws the errors of reading an object or storing a pack
 */
export async function copyPackedBlobs(
  from: FetchTarget,
  oids: readonly Oid[],
  into: FetchTarget,
  signal?: AbortSignal,
): Promise<Oid[]> {
  const copy: Copy = { from, into, format: into.format ?? SHA1, pause: pacer(signal) };
  const left = new Set(oids);
  try {
    for (const file of fs.readdirSync(from.packDirectory).filter((one) => one.endsWith(".idx"))) {
      const name = `${from.packDirectory}/${file.slice(0, -".idx".length)}`;
      if (fs.statSync(`${name}.idx`).size > left.size * INDEX_BYTES_PER_OBJECT) continue;
      const fd = fs.openSync(`${name}.pack`, "r");
      try {
        for (const part of inParts(locateEntries(name, left, copy.format))) {
          for (const { oid } of await storePart(copy, fileSource(fd), part)) left.delete(oid);
        }
      } finally {
        fs.closeSync(fd);
      }
    }
  } catch (error) {
    // The source may have been repacked or deleted. A lasting fault meets the caller again.
    if (signal?.aborted || errnoOf(error) === null) throw error;
  } finally {
    into.refresh();
  }
  return [...left];
}

function* inParts(entries: readonly LocatedEntry[]): Generator<LocatedEntry[]> {
  let part: LocatedEntry[] = [];
  let bytes = 0;
  for (const entry of entries) {
    if (entry.end - entry.offset > MAX_ENTRY_BYTES) continue;
    part.push(entry);
    if ((bytes += entry.end - entry.offset) < PACK_BYTES) continue;
    yield part;
    [part, bytes] = [[], 0];
  }
  if (part.length > 0) yield part;
}

/**
 * The bytes of an entry in the new pack, or null if it is damaged or is no blob.
 * @param copied the ids of the entries in the new pack so far, by their old offsets and by themselves
 */
function entryBytes(
  { from, format }: Copy,
  source: PackSource,
  { oid, offset, end, crc }: LocatedEntry,
  copied: ReadonlyMap<number | Oid, Oid>,
): Buffer | null {
  if (end <= offset || end > source.size) return null;
  const bytes = source.read(offset, end - offset);
  if (crc32(bytes) >>> 0 !== crc) return null;
  const stored = TYPES[bytes[0]! >> 4 & 7];
  if (stored) return stored === "blob" ? bytes : null;
  const { base, size, stream } = entryAt(source, offset, from.packDirectory, format);
  const baseId = copied.get(base!);
  if (baseId !== undefined) {
    const delta = source.read(stream, end - stream);
    return Buffer.concat([entryHeader(REF_DELTA, size), oidBytes(baseId), delta]);
  }
  const object = from.read(oid);
  if (object.type !== "blob") return null;
  return Buffer.concat([
    entryHeader(TYPES.indexOf("blob"), object.data.length),
    deflate(object.data),
  ]);
}

/** Stores one new pack, and returns its entries. */
async function storePart(
  copy: Copy,
  source: PackSource,
  part: readonly LocatedEntry[],
): Promise<PackedEntry[]> {
  const { into, format, pause } = copy;
  const { path, fd } = temporaryFile(into.packDirectory, "pack");
  try {
    const entries: PackedEntry[] = [];
    const copied = new Map<number | Oid, Oid>();
    const buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
    let filled = packHeader(0).copy(buffer);
    let offset = filled;
    for (const entry of part) {
      const bytes = entryBytes(copy, source, entry, copied);
      if (bytes === null) continue;
      copied.set(entry.offset, entry.oid).set(entry.oid, entry.oid);
      entries.push({ oid: entry.oid, offset, crc: crc32(bytes) });
      offset += bytes.length;
      if (filled + bytes.length <= buffer.length) filled += bytes.copy(buffer, filled);
      else {
        writeAll(fd, buffer.subarray(0, filled));
        writeAll(fd, bytes);
        filled = 0;
        await pause();
      }
    }
    if (entries.length === 0) return entries;
    writeAll(fd, buffer.subarray(0, filled));
    const checksum = sealPack(fd, entries.length, format);
    fs.fsyncSync(fd);
    // `git gc` keeps promised objects only if they are in a promisor pack.
    installPack(into.packDirectory, path, checksum, entries, {
      promisor: into.isPartial !== false,
    });
    return entries;
  } finally {
    discard(path);
    fs.closeSync(fd);
  }
}
