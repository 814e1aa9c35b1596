/** Git LFS pointers: the small files that a repository stores in place of large content. */
import { Buffer } from "node:buffer";
import type { ObjectReader, Oid } from "../types.ts";

/** Matches every pointer that git-lfs accepts, including those with a legacy spec URL or blank lines. */
const POINTER = new RegExp(
  "^version (?:https://(?:git-lfs|hawser)\\.github\\.com/spec/v1|http://git-media\\.io/v/2)\\r?\\n" +
    "(?:.*\\r?\\n)*?oid sha256:([0-9a-f]{64})\\r?\\n(?:\\r?\\n|ext-.*\\r?\\n)*size \\+?(\\d+)(?:\\r?\\n|$)",
);

const MAX_POINTER_BYTES = 1024;

/** Captures the hash of the original content, before the first `lfs.extension.*` filter ran. */
const UNEXTENDED = /^ext-\d+-\S+ sha256:([0-9a-f]{64})\r?$/m;

/**
 * Parses a blob as an LFS pointer. Returns null if the blob is missing or is not a pointer. If an LFS extension
 * transformed the content, `original` is the hash of the file in the work tree.
 */
export function lfsPointer(
  objects: ObjectReader,
  blob: Oid,
): { sha256: string; size: number; original?: string } | null {
  if (!objects.has(blob) || objects.stat(blob).size > MAX_POINTER_BYTES) return null;
  const text = textOf(objects.read(blob).data);
  const found = POINTER.exec(text);
  const original = UNEXTENDED.exec(text)?.[1];
  return found && { sha256: found[1]!, size: Number(found[2]), ...original && { original } };
}

/** Whether `data` is a pointer and nothing else. A pointer with conflict markers in it is not. */
export function isLfsPointer(data: Uint8Array): boolean {
  if (data.length > MAX_POINTER_BYTES) return false;
  const text = textOf(data);
  return POINTER.test(text) &&
    text.split(/[\r\n]+/).every((line) => /^(?:version|oid|size|ext-\S+) /.test(line));
}

const textOf = (data: Uint8Array): string => Buffer.from(data).toString("latin1").trim();
