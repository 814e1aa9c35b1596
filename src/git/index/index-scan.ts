/**
 * Compares the stat of every file with the bytes of the index, making entries only for files that need a closer look.
 * In a clean work tree that takes half the time of parsing first, and it is the largest part of a `submit`.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { expectMuchWork } from "../../platform/jit.ts";
import { readStat, readWithTime, STAT_BYTES, type Timestamp } from "./file-stat.ts";
import { fixedEntryBytes, hasItsChecksum, type IndexEntry } from "./index-format.ts";
import { MODE } from "../objects/tree.ts";
import type { Oid } from "../types.ts";
import { parentOf, type WorkTree } from "../worktree/work-tree.ts";
import { formatOf } from "../objects/object-format.ts";

export interface Scan {
  /** The entries whose stat doesn't prove their files unchanged, in order. */
  readonly entries: readonly IndexEntry[];
  readonly timestamp: Timestamp;
}

const NAME_LENGTH = 0xfff;
const TYPE_AND_EXECUTABLE = 0o170100;
const BEYOND_ASCII = /[\x80-\xff]/;

/**
 * @returns null unless the index is intact, is version 2, is neither split nor sparse, has no flags or stages, and is
 *   known to match `tree`. The caller then uses `readSparseIndex`, which also reports any error.
 */
export function scanIndex(
  path: string,
  tree: Oid,
  files: WorkTree,
  onEntry?: (path: string, mode: number) => void,
): Scan | null {
  let file: ReturnType<typeof readWithTime>;
  try {
    file = readWithTime(path);
  } catch {
    return null;
  }
  const { data, timestamp } = file;
  const format = formatOf(tree);
  const fixed = fixedEntryBytes(format);
  const flagsWord = fixed >> 2;
  const text = data.toString("latin1");
  if (
    data.length < 12 + format.bytes || !text.startsWith("DIRC\0\0\0\x02") ||
    !hasItsChecksum(data, format)
  ) return null;
  // Entries are aligned to words. Indexing an array is much cheaper than a call before the code is compiled.
  const words = new Uint32Array(new Uint8Array(data.subarray(0, data.length & ~3)).buffer);
  if (words[1] !== 2) Buffer.from(words.buffer).swap32();
  const count = words[2]!;
  if (count > 20_000) expectMuchWork();
  const end = endOfEntries(words, count, fixed);
  if (end === null || !holdsTree(data, end * 4, count, tree)) return null;

  const entries: IndexEntry[] = [];
  // The kernel walks every component of a path, so a relative one is faster.
  const root = isCurrentDirectory(files.root) ? "" : `${files.root}/`;
  const written = timestamp.sec * 1e3 + timestamp.nsec / 1e6;
  let previous = "";
  let directory = "";
  let isReachable = true;
  for (let at = 3; at < end;) {
    const length = words[at + flagsWord]! >>> 16;
    const name = at * 4 + fixed;
    const path = text.slice(name, name + length);
    const mode = words[at + 6]!;
    if (path <= previous || data[name + length] !== 0 || mode === MODE.tree) return null;
    previous = path;
    onEntry?.(path, mode);
    const parent = parentOf(path);
    if (parent !== directory) {
      directory = parent;
      isReachable = files.isDirectory(parent);
    }
    if (!isReachable || BEYOND_ASCII.test(path) || !isUntouched(root + path, words, at, written)) {
      entries.push({
        path,
        stage: 0,
        mode,
        oid: data.toString("hex", at * 4 + STAT_BYTES, name - 2),
        stat: readStat(data, at * 4),
        assumeValid: false,
        skipWorktree: false,
        intentToAdd: false,
      });
    }
    at += entryWords(fixed + length);
  }
  return { entries, timestamp };
}

const entryWords = (unpaddedBytes: number): number => (unpaddedBytes + 8 & ~7) >> 2;

/** Returns the word offset of the end of the entries, or null if one has flags, a stage or a very long name. */
function endOfEntries(words: Uint32Array, count: number, fixed: number): number | null {
  const flagsWord = fixed >> 2;
  let at = 3;
  for (let left = count; left > 0; left--) {
    const flags = words[at + flagsWord]! >>> 16;
    if (flags === 0 || flags >= NAME_LENGTH) return null;
    at += entryWords(fixed + flags);
  }
  return at;
}

/** Whether the extensions at byte `at` name `tree` as the root, and none changes the meaning of the entries. */
function holdsTree(data: Buffer, at: number, count: number, tree: Oid): boolean {
  const { bytes } = formatOf(tree);
  const end = data.length - bytes;
  let holds = false;
  for (; at + 8 <= end; at += 8 + data.readUInt32BE(at + 4)) {
    const signature = data.toString("latin1", at, at + 4);
    if (!/^[A-Z]/.test(signature)) return false;
    if (signature !== "TREE") continue;
    const id = data.indexOf(10, at + 8) + 1;
    holds = data.toString("latin1", at + 8, id).startsWith(`\0${count} `) &&
      data.toString("hex", id, id + bytes) === tree;
  }
  return holds && at === end;
}

/** Applies `isRacy` and `isPlainlySame` to the entry at word `at`. `written` is the index's mtime in ms. */
function isUntouched(path: string, words: Uint32Array, at: number, written: number): boolean {
  const mtime = words[at + 2]! * 1e3 + words[at + 3]! / 1e6;
  const resolution = words[at + 3] === 0 ? 1e3 : 1e-3;
  if (words[at + 9] === 0 || mtime + resolution >= written) return false;
  try {
    const stat = fs.lstatSync(path);
    const modified = stat.mtimeMs - mtime;
    const changed = stat.ctimeMs - (words[at]! * 1e3 + words[at + 1]! / 1e6);
    return modified * modified < 1e-6 && changed * changed < 1e-6 &&
      stat.ino >>> 0 === words[at + 5] &&
      ((stat.mode ^ words[at + 6]!) & TYPE_AND_EXECUTABLE) === 0 &&
      stat.uid === words[at + 7] && stat.gid === words[at + 8] && stat.size === words[at + 9];
  } catch {
    return false;
  }
}

function isCurrentDirectory(path: string): boolean {
  try {
    const [here, there] = [".", path].map((one) => fs.statSync(one, { bigint: true }));
    return here!.dev === there!.dev && here!.ino === there!.ino;
  } catch {
    return false;
  }
}
