/** Hashes and compresses a blob piece by piece, so that memory does not grow with its size. */
import { Buffer } from "node:buffer";
import { AgentqError } from "../../errors.ts";
import { nodeZlib } from "../../platform/builtins.ts";
import { createHash, type Hasher } from "../../platform/hash.ts";
import { expectMuchWork } from "../../platform/jit.ts";
import { releaseBuffers } from "../../platform/memory.ts";
import type { ChunkedBlob, ObjectFormat } from "../types.ts";
import { formatOf, SHA1 } from "./object-format.ts";
import { adler32 } from "../../platform/compress.ts";

export type { ChunkedBlob };

const header = (size: number): Buffer => Buffer.from(`blob ${size}\0`);

/** Gives a blob's id once it has been fed the content. */
export const blobHasher = (size: number, format: ObjectFormat = SHA1): Hasher =>
  createHash(format.name).update(header(size));

export function changedWhileRead(name: string): AgentqError {
  return new AgentqError("work-tree-dirty", `${name} changed while it was being read.`, {
    hint: "Stop the program that writes it, or list it in .gitignore. Then run the command again.",
  });
}

const ZLIB_HEADER = Uint8Array.of(0x78, 0x01);
const EMPTY_FINAL_BLOCK = Uint8Array.of(0x03, 0x00);

/**
 * The zlib stream of the blob's loose object or, without the header, of its pack entry. node:zlib has no synchronous stream, so each chunk is deflated by itself and
 * flushed to a byte boundary. Such pieces join into one valid stream.
 * @throws `work-tree-dirty` before the end if the content no longer has the blob's id
 */
export function* deflateBlob(
  blob: ChunkedBlob,
  { level = 1, hasHeader = true } = {},
): Generator<Uint8Array> {
  expectMuchWork();
  const { deflateRawSync, constants } = nodeZlib();
  const hasher = blobHasher(blob.size, formatOf(blob.oid));
  let checksum = 1;
  function deflated(data: Uint8Array): Uint8Array {
    checksum = adler32(data, checksum);
    releaseBuffers(data.length);
    return deflateRawSync(data, { level, finishFlush: constants.Z_SYNC_FLUSH });
  }
  yield ZLIB_HEADER;
  if (hasHeader) yield deflated(header(blob.size));
  for (const chunk of blob.chunks()) {
    hasher.update(chunk);
    yield deflated(chunk);
  }
  if (hasher.digest("hex") !== blob.oid) throw changedWhileRead(blob.name);
  yield EMPTY_FINAL_BLOCK;
  yield Uint8Array.of(checksum >>> 24, checksum >>> 16, checksum >>> 8, checksum);
}
