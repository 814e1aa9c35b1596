/** Reads a large file of the work tree in chunks. */
import { Buffer } from "node:buffer";
import { blobHasher, changedWhileRead, type ChunkedBlob } from "../objects/chunked-blob.ts";
import type { Conversion } from "../paths/eol.ts";
import { quotePath } from "../paths/path-quote.ts";
import type { WorkTree } from "./work-tree.ts";
import { SHA1 } from "../objects/object-format.ts";
import type { ObjectFormat } from "../types.ts";

/** Smaller files are read whole. */
export const LARGE_FILE_BYTES: number = 8 * 2 ** 20;
const CHUNK_BYTES = 2 ** 20;
const CARRIAGE_RETURN = 0x0d;

/**
 * The blob of a file's first `size` bytes. Returns null if `conversion` may change them, which needs the whole file.
 * @throws `work-tree-dirty` if the file has shrunk, `io-error`
 */
export function chunkedFile(
  files: WorkTree,
  path: string,
  size: number,
  { filter, encoding, ident, lineEnds }: Conversion,
  format: ObjectFormat = SHA1,
): ChunkedBlob | null {
  if (filter !== null || encoding !== null || ident) return null;
  const name = quotePath(path);
  function* chunks(): Generator<Buffer> {
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
    for (let at = 0; at < size;) {
      const length = files.readAt(path, buffer.subarray(0, size - at), at);
      if (length === 0) throw changedWhileRead(name);
      at += length;
      yield buffer.subarray(0, length);
    }
  }
  const hasher = blobHasher(size, format);
  let isBinary = lineEnds === "binary";
  let hasReturn = false;
  for (const chunk of chunks()) {
    hasher.update(chunk);
    isBinary ||= lineEnds.startsWith("auto-") && chunk.includes(0);
    hasReturn ||= !isBinary && chunk.includes(CARRIAGE_RETURN);
  }
  return hasReturn && !isBinary ? null : { oid: hasher.digest("hex"), size, name, chunks };
}
