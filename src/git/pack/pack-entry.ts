/** Reads the header and content of one entry of an incoming pack, and hashes it. */
import { Buffer } from "node:buffer";
import { createHash, type Hash } from "node:crypto";
import zlib, { inflateSync } from "node:zlib";
import { AgentqError } from "../../errors.ts";
import { adler32, inflateQuickly } from "../../platform/compress.ts";
import { MAX_INFLATION, MAX_OBJECT, objectTooLarge } from "../objects/object-size.ts";
import { corrupt, type PackSource, WINDOW } from "./pack-source.ts";
import type { ObjectFormat, Oid } from "../types.ts";
import { throwIfAborted } from "../../platform/clock.ts";
import { SHA1 } from "../objects/object-format.ts";
import { OFS_DELTA, REF_DELTA, TYPES } from "./pack-write.ts";

const CHECKSUM = Buffer.alloc(4);

export interface Entry {
  readonly type: number;
  readonly size: number;
  /** Where the zlib stream begins. */
  readonly stream: number;
  /** The base: an offset in this pack or an id; null for whole objects. */
  readonly base: number | Oid | null;
}

/** Reads the header of the entry at `offset`. @throws `protocol-error` */
export function entryAt(
  source: PackSource,
  offset: number,
  from: string | undefined,
  format: ObjectFormat = SHA1,
): Entry {
  const head = source.read(offset, 12 + format.bytes);
  let at = 0;
  const next = (): number => {
    const byte = head[at++];
    if (byte === undefined || offset + at > source.size - format.bytes) {
      throw corrupt(from, "is cut off");
    }
    return byte;
  };
  let byte = next();
  const type = (byte >> 4) & 7;
  let size = byte & 15;
  for (let scale = 16; byte >= 0x80; scale *= 128) {
    byte = next();
    if (scale > 2 ** 45) throw corrupt(from, "has a malformed entry");
    size += (byte & 0x7f) * scale;
  }
  let base: number | Oid | null = null;
  if (type === OFS_DELTA) {
    let distance = 0;
    do {
      byte = next();
      if (distance > 2 ** 45) throw corrupt(from, "has a malformed entry");
      distance = distance * 128 + (byte & 0x7f) + (byte >= 0x80 ? 1 : 0);
    } while (byte >= 0x80);
    base = offset - distance;
    if (distance === 0 || base < 12) throw corrupt(from, "refers outside itself");
  } else if (type === REF_DELTA) {
    if (at + format.bytes > head.length) throw corrupt(from, "is cut off");
    base = head.toString("hex", at, at + format.bytes);
    at += format.bytes;
  } else if (!TYPES[type]) throw corrupt(from, `has an entry of type ${type}`);
  return { type, size, stream: offset + at, base };
}

/** Inflates an entry. Returns its data (for a delta, the instructions) and stream length. @throws `protocol-error` */
export function inflate(
  source: PackSource,
  entry: Entry,
  from: string | undefined,
): { data: Buffer; consumed: number } {
  // The declared size is allocated at once, so it must be possible.
  if (entry.size > (source.size - entry.stream) * MAX_INFLATION) {
    throw corrupt(from, "has an entry of the wrong size");
  }
  if (entry.size > MAX_OBJECT) throw objectTooLarge(entry.size);
  let room = entry.size + (entry.size >>> 9) + 64;
  for (;;) {
    const input = source.read(entry.stream, room);
    const quick = inflateQuickly(input);
    const consumed = quick?.length === entry.size ? streamLength(input, quick) : null;
    if (consumed !== null) return { data: quick!, consumed };
    try {
      // The types of `info` are missing from @types/node: it returns the engine beside the buffer.
      const result = inflateSync(input, {
        info: true,
        maxOutputLength: Math.max(1, entry.size),
        chunkSize: Math.max(64, entry.size + 8),
      }) as unknown as { buffer: Buffer; engine: { bytesWritten: number } };
      if (result.buffer.length !== entry.size) {
        throw corrupt(from, "has an entry of the wrong size");
      }
      return { data: result.buffer, consumed: result.engine.bytesWritten };
    } catch (cause) {
      if (cause instanceof AgentqError) throw cause;
      const code = (cause as { code?: string }).code;
      if (code !== "Z_BUF_ERROR" || input.length < room) {
        throw corrupt(from, "has an entry that does not inflate", cause);
      }
      room = room * 2 + 4096;
    }
  }
}

/** Finds the stream's length from its trailing Adler-32. Returns null unless that occurs exactly once in `input`. */
function streamLength(input: Buffer, content: Uint8Array): number | null {
  CHECKSUM.writeUInt32BE(adler32(content));
  const first = input.indexOf(CHECKSUM);
  return first < 0 || input.includes(CHECKSUM, first + 1) ? null : first + 4;
}

/** Hashes a large non-delta object while inflating it. `end` is the offset at which its stream ends. */
export async function hashStreamed(
  source: PackSource,
  entry: Entry,
  from: string | undefined,
  signal?: AbortSignal,
  format: ObjectFormat = SHA1,
): Promise<{ oid: Oid; end: number }> {
  const hash: Hash = createHash(format.name).update(`${TYPES[entry.type]} ${entry.size}\0`);
  const inflater = zlib.createInflate({ chunkSize: WINDOW });
  let readError: unknown;
  // Nothing waits for a write, because zlib does not call back after an error.
  const feed = (at: number): void => {
    // The inflater leaves the bytes after the end of the stream unused.
    if (inflater.destroyed || inflater.bytesWritten < at - entry.stream) return;
    try {
      const chunk = source.read(at, WINDOW);
      if (chunk.length === 0) inflater.end();
      else inflater.write(chunk, () => feed(at + chunk.length));
    } catch (error) {
      inflater.destroy(readError = error as Error);
    }
  };
  let produced = 0;
  try {
    feed(entry.stream);
    for await (const chunk of inflater) {
      if (signal?.aborted || (produced += chunk.length) > entry.size) break;
      hash.update(chunk);
    }
  } catch (cause) {
    throw readError ?? corrupt(from, "has an entry that does not inflate", cause);
  }
  throwIfAborted(signal);
  if (produced !== entry.size) throw corrupt(from, "has an entry of the wrong size");
  return { oid: hash.digest("hex"), end: entry.stream + inflater.bytesWritten };
}
