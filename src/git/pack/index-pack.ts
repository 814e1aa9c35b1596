/**
 * Receives a pack from a stream, like `git index-pack`. It computes object ids, resolves deltas and
 * verifies the whole pack before any object becomes visible.
 *
 *   stream ─▶ tmp_pack, hashing ─▶ trailer fits? ─▶ scan: offset, type, size, CRC, id of whole objects
 *     ─▶ deltas, from each base outwards ─▶ thin pack: append the bases it left out ─▶ index ─▶ install
 *
 * Only one object and its delta chain are in memory at a time (within a budget), whatever the pack's size.
 */
import { Buffer } from "node:buffer";
import { createHash, randomUUID } from "node:crypto";
import { closeSync, fstatSync, fsyncSync, ftruncateSync, openSync } from "node:fs";
import { tmpdir } from "node:os";
import { crc32, deflateSync } from "node:zlib";
import { throwIfAborted } from "../../platform/clock.ts";
import { writingTo } from "../../platform/fs/durable.ts";
import {
  MAX_COMMIT_BYTES,
  type OnObject,
  resolveAll,
  type ResolvedPack,
  type ResolveOptions,
} from "./pack-resolve.ts";
import { corrupt, fileSource, packCutOff, type PackSource } from "./pack-source.ts";
import { installPack, sealPack, type StoreOptions, temporaryFile } from "./pack-store.ts";
import { entryHeader, entryTable, type PackedEntry, TYPES } from "./pack-write.ts";
import type { ObjectFormat, Oid, RawObject } from "../types.ts";
import { SHA1 } from "../objects/object-format.ts";
import { discard, writeAll } from "../files.ts";

export interface IndexOptions extends StoreOptions, ResolveOptions {}

/**
 * Stores a pack that arrives as a stream.
 * @returns the path of the `.pack` file, or null if the pack is empty
 * @throws `protocol-error` if the pack is invalid. No files are left behind.
 */
export async function indexPack(
  stream: AsyncIterable<Uint8Array>,
  packDirectory: string,
  options: IndexOptions = {},
): Promise<string | null> {
  const { format = SHA1 } = options;
  const { path, fd } = temporaryFile(packDirectory, "pack");
  try {
    await spool(stream, fd, path, options);
    const source = fileSource(fd);
    const pack = await resolveAll(source, options, null);
    if (pack.table.offsets.length === 0) {
      discard(path);
      return null;
    }
    const { table, checksum } = pack.missingBases.size > 0
      ? writingTo(path, () => complete(fd, source, pack, format))
      : { table: pack.table, checksum: source.read(source.size - format.bytes, format.bytes) };
    writingTo(path, () => fsyncSync(fd));
    return installPack(packDirectory, path, Buffer.from(checksum), table, options);
  } catch (error) {
    discard(path);
    throw error;
  } finally {
    closeSync(fd);
  }
}

/**
 * Reads the objects of a small pack into memory without storing them.
 * @param limit the maximum size of the pack in bytes. A larger pack throws `protocol-error`.
 */
export async function readPackObjects(
  stream: AsyncIterable<Uint8Array>,
  limit: number,
  options: Pick<IndexOptions, "signal" | "from" | "commitsOnly" | "format"> = {},
): Promise<Map<Oid, RawObject>> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of stream) {
    throwIfAborted(options.signal);
    chunks.push(chunk);
    if ((size += chunk.length) > limit) {
      throw corrupt(options.from, `is larger than ${limit} bytes`);
    }
  }
  const objects = new Map<Oid, RawObject>();
  let inflated = 0;
  await resolveAll(memorySource(chunks, options), options, (oid, object) => {
    if (options.commitsOnly && (inflated += object.data.length) > MAX_COMMIT_BYTES) {
      throw corrupt(options.from, `has more than ${MAX_COMMIT_BYTES} bytes of commits`);
    }
    objects.set(oid, object);
  });
  return objects;
}

/** The size in bytes at which `scanPack` spools a pack to a temporary file instead of keeping it in memory. */
const SCANNED_IN_MEMORY = 8 * 1024 * 1024;

/** Calls `onObject` for every object in a pack of any size, without storing the pack. */
export async function scanPack(
  stream: AsyncIterable<Uint8Array>,
  options: Pick<IndexOptions, "signal" | "from" | "commitsOnly" | "format">,
  onObject: OnObject,
): Promise<void> {
  const rest = stream[Symbol.asyncIterator]();
  const chunks: Uint8Array[] = [];
  for (let size = 0; size < SCANNED_IN_MEMORY;) {
    throwIfAborted(options.signal);
    const { done, value } = await rest.next();
    if (done) return void await resolveAll(memorySource(chunks, options), options, onObject);
    chunks.push(value);
    size += value.length;
  }
  async function* whole() {
    yield* chunks.splice(0);
    yield* { [Symbol.asyncIterator]: () => rest };
  }
  const path = `${tmpdir()}/agentq-pack-${randomUUID()}`;
  const fd = writingTo(path, () => openSync(path, "wx+", 0o600));
  try {
    // Unlink the file now, so that nothing is left behind if the process is killed.
    discard(path);
    await spool(whole(), fd, path, options);
    await resolveAll(fileSource(fd), options, onObject);
  } finally {
    closeSync(fd);
  }
}

/** Wraps an in-memory pack after verifying its trailing checksum. */
function memorySource(chunks: readonly Uint8Array[], options: IndexOptions): PackSource {
  const { format = SHA1 } = options;
  const data = Buffer.concat(chunks);
  const source = {
    size: data.length,
    read: (offset: number, length: number) => data.subarray(offset, offset + length),
  };
  if (data.length < 12 + format.bytes) throw packCutOff(options.from, "is cut off");
  if (
    !createHash(format.name).update(data.subarray(0, -format.bytes)).digest().equals(
      data.subarray(-format.bytes),
    )
  ) {
    throw packCutOff(options.from, "has a wrong checksum");
  }
  return source;
}

/** Writes the stream to the file and checks the trailer. */
async function spool(
  stream: AsyncIterable<Uint8Array>,
  fd: number,
  path: string,
  options: IndexOptions,
): Promise<void> {
  const { format = SHA1 } = options;
  const hash = createHash(format.name);
  let tail: Buffer = Buffer.alloc(0);
  for await (const chunk of stream) {
    throwIfAborted(options.signal);
    writingTo(path, () => writeAll(fd, chunk));
    // Hold back the last bytes seen so far. If the stream ends here, they are the trailer and are not hashed.
    if (chunk.length >= format.bytes) hash.update(tail);
    const seen = chunk.length >= format.bytes ? chunk : Buffer.concat([tail, chunk]);
    const end = Math.max(0, seen.length - format.bytes);
    hash.update(seen.subarray(0, end));
    tail = Buffer.from(seen.subarray(end));
  }
  if (tail.length < format.bytes || fstatSync(fd).size < 12 + format.bytes) {
    throw packCutOff(options.from, "is cut off");
  }
  if (!hash.digest().equals(tail)) throw packCutOff(options.from, "has a wrong checksum");
}

/** Appends the bases a thin pack left out; rewrites count and checksum. Returns the new entries and checksum. */
function complete(fd: number, source: PackSource, pack: ResolvedPack, format: ObjectFormat) {
  let offset = source.size - format.bytes;
  ftruncateSync(fd, offset);
  const added: PackedEntry[] = [];
  for (const [oid, { type, data }] of pack.missingBases) {
    const chunk = Buffer.concat([entryHeader(TYPES.indexOf(type), data.length), deflateSync(data)]);
    writeAll(fd, chunk, offset);
    added.push({ oid, offset, crc: crc32(chunk) });
    offset += chunk.length;
  }
  const table = entryTable(added, pack.table);
  return { table, checksum: sealPack(fd, table.offsets.length, format) };
}
