/** Compares two versions of a file, and reads no more of them than the answer needs. */
import { Buffer } from "node:buffer";
import type { ChunkedBlob } from "../../../git/objects/chunked-blob.ts";
import { diffLines } from "../../../merge/text/diff.ts";
import { classifyLines, splitLines } from "../../../merge/text/lines.ts";
import { expectMuchWork } from "../../../platform/jit.ts";
import type { TextDiff } from "./patch.ts";

export type Content = Pick<ChunkedBlob, "size" | "chunks">;

/** Larger files are treated as binary. */
const MAX_TEXT_BYTES = 64 * 2 ** 20;
/** Like git, look for a NUL only this far. */
const SNIFFED_BYTES = 8000;
/** Above this size, equal lines at both ends are skipped before the changes are counted. */
const TRIMMED_BYTES = 2 ** 20;
const LINE_FEED = 0x0a;

/** @param attribute the value of the path's `diff` attribute */
export function isBinary(old: Content, now: Content, attribute: unknown): boolean {
  if (attribute === false || Math.max(old.size, now.size) > MAX_TEXT_BYTES) return true;
  // The new version comes first, because a stored one can only be read whole.
  return attribute !== true && [now, old].some((content) => {
    const [start] = content.chunks();
    return start?.subarray(0, SNIFFED_BYTES).includes(0);
  });
}

export function readWhole({ size, chunks }: Content): Buffer {
  let whole: Buffer | undefined;
  let length = 0;
  for (const chunk of chunks()) {
    if (chunk.length >= size) return chunk;
    length += chunk.copy(whole ??= Buffer.allocUnsafe(size), length);
  }
  return whole?.subarray(0, length) ?? Buffer.alloc(0);
}

export function diffText(before: Uint8Array, after: Uint8Array): TextDiff {
  const [old, now] = [splitLines(before), splitLines(after)];
  const { ids, tables } = classifyLines([old, now]);
  return { old, now, changes: diffLines(ids[0]!, ids[1]!, tables) };
}

/** The numbers of added and removed lines, place by place. */
export function countChanges(
  old: Content,
  now: Content,
): readonly { added: number; removed: number }[] {
  const isLarge = Math.max(old.size, now.size) > TRIMMED_BYTES;
  if (isLarge) expectMuchWork();
  if (old.size === 0 || now.size === 0) {
    return [{ added: countLines(now), removed: countLines(old) }];
  }
  const texts = [readWhole(old), readWhole(now)] as const;
  return diffText(...isLarge ? withoutEqualEnds(...texts) : texts).changes;
}

function countLines(content: Content): number {
  let count = 0;
  let last = LINE_FEED;
  for (const chunk of content.chunks()) {
    for (let at = -1; (at = chunk.indexOf(LINE_FEED, at + 1)) >= 0;) count++;
    last = chunk.at(-1) ?? last;
  }
  return last === LINE_FEED ? count : count + 1;
}

function withoutEqualEnds(a: Buffer, b: Buffer): readonly [Buffer, Buffer] {
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  for (let i = 0; i < shorter && a[i] === b[i]; i++) if (a[i] === LINE_FEED) head = i + 1;
  let tail = 0;
  for (let i = 1; i <= shorter - head && a[a.length - i] === b[b.length - i]; i++) {
    if (a[a.length - i] === LINE_FEED) tail = i - 1;
  }
  return [a.subarray(head, a.length - tail), b.subarray(head, b.length - tail)];
}
