/**
 * Reads a large blob from an object store piece by piece. Objects are read synchronously, and node:zlib can inflate only
 * a whole stream that way, so pako does it.
 */
import { Buffer } from "node:buffer";
import { closeSync, openSync, readSync } from "node:fs";
import { AgentqError } from "../../errors.ts";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";
import { expectMuchWork } from "../../platform/jit.ts";
import type { Oid, RawObject } from "../types.ts";
import { blobHasher } from "./chunked-blob.ts";
import pako from "./pako.cjs";
import { formatOf } from "./object-format.ts";

/** Where the zlib stream of a blob that is not a delta lies. */
export interface StoredBlob {
  readonly path: string;
  readonly start: number;
  /** The number of inflated bytes before the content. */
  readonly headerBytes: number;
  readonly size: number;
}

const CHUNK_BYTES = 2 ** 20;
const [Z_NO_FLUSH, Z_OK, Z_STREAM_END] = [0, 0, 1];

/**
 * A blob whose `data` is loaded on first use.
 * @param find looks the blob up again, because git may have repacked it since
 * @param readWhole reads and verifies it in one piece
 */
export function largeBlob(
  oid: Oid,
  size: number,
  find: () => RawObject | StoredBlob,
  readWhole: () => Uint8Array,
): RawObject {
  function* chunks(): Generator<Buffer> {
    const stored = find();
    const fd = "path" in stored ? openIfPresent(stored.path) : null;
    if (!("path" in stored) || fd === null) {
      const { buffer, byteOffset } = "data" in stored ? stored.data : blob.data;
      yield Buffer.from(buffer, byteOffset, size);
      return;
    }
    try {
      yield* verified(oid, stored, inflated(fd, stored));
    } finally {
      closeSync(fd);
    }
  }
  let data: Uint8Array | undefined;
  const blob: RawObject = {
    type: "blob",
    get data() {
      return data ??= readWhole();
    },
  };
  // It is not enumerable, so that the object still equals a plain one.
  return Object.defineProperty(blob, "large", { value: { oid, size, name: oid, chunks } });
}

function openIfPresent(path: string): number | null {
  try {
    return openSync(path, "r");
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return null;
    throw ioError("read", path, error);
  }
}

/** Passes the content on. @throws `repository-corrupt`, at the latest after the last chunk */
function* verified(
  oid: Oid,
  { path, headerBytes, size }: StoredBlob,
  chunks: Iterable<Buffer>,
): Generator<Buffer> {
  const hasher = blobHasher(size, formatOf(oid));
  let at = -headerBytes;
  for (const chunk of chunks) {
    const content = chunk.subarray(Math.max(0, -at));
    if ((at += chunk.length) > size) break;
    hasher.update(content);
    yield content;
  }
  if (at === size && hasher.digest("hex") === oid) return;
  throw wrongContent(oid, path);
}

export function wrongContent(oid: Oid, path: string): AgentqError {
  return new AgentqError("repository-corrupt", `Object ${oid} in ${path} does not match its id.`, {
    details: { oid, path },
  });
}

/** Inflates into one buffer, again and again, until the stream ends or turns out to be damaged. */
function* inflated(fd: number, { path, start }: StoredBlob): Generator<Buffer> {
  expectMuchWork();
  const { ZStream, inflateInit, inflate } = pako();
  const [input, output] = [Buffer.allocUnsafe(CHUNK_BYTES), Buffer.allocUnsafe(CHUNK_BYTES)];
  const stream = Object.assign(new ZStream(), { input, output });
  let position = start;
  let status = inflateInit(stream);
  while (status === Z_OK) {
    if (stream.avail_in === 0) {
      try {
        position += stream.avail_in = readSync(fd, input, 0, input.length, position);
      } catch (error) {
        throw ioError("read", path, error);
      }
      stream.next_in = 0;
    }
    [stream.next_out, stream.avail_out] = [0, output.length];
    status = inflate(stream, Z_NO_FLUSH);
    if (status === Z_OK || status === Z_STREAM_END) yield output.subarray(0, stream.next_out);
  }
}
