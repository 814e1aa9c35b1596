/** Serializes git's index file with its TREE extension, as version 2, or version 3 if an entry has extended flags. */
import { Buffer } from "node:buffer";
import { AgentqError } from "../../errors.ts";
import { createHash } from "../../platform/hash.ts";
import { serializeCacheTree } from "./cache-tree.ts";
import {
  ASSUME_VALID,
  EXTENDED,
  fixedEntryBytes,
  type IndexContent,
  type IndexEntry,
  INTENT_TO_ADD,
  SKIP_WORKTREE,
} from "./index-format.ts";
import { MODE } from "../objects/tree.ts";
import { SHA1 } from "../objects/object-format.ts";
import type { ObjectFormat } from "../types.ts";
import { STAT_BYTES, writeStat } from "./file-stat.ts";

/** The bytes of an index with these entries, which must be sorted by `compareEntries`. */
export function serializeIndex(content: IndexContent, format: ObjectFormat = SHA1): Buffer {
  const fixed = fixedEntryBytes(format);
  const { entries, cacheTree } = content;
  const extension = cacheTree === null ? null : serializeCacheTree(cacheTree);
  let version = 2;
  let size = 12 + format.bytes + (extension === null ? 0 : 8 + extension.length);
  for (const entry of entries) {
    const isExtended = entry.skipWorktree || entry.intentToAdd;
    if (isExtended) version = 3;
    if (entry.mode === MODE.tree) {
      throw new AgentqError("internal", "A sparse index has to be expanded before it is written.");
    }
    size += entrySize(fixed, entry.path.length, isExtended);
  }
  const data = Buffer.alloc(size);
  data.write("DIRC", 0, "latin1");
  data.writeUInt32BE(version, 4);
  data.writeUInt32BE(entries.length, 8);
  let at = 12;
  for (const entry of entries) at = writeEntry(data, at, fixed, entry);
  if (extension !== null) {
    data.write("TREE", at, "latin1");
    data.writeUInt32BE(extension.length, at + 4);
    extension.copy(data, at + 8);
    at += 8 + extension.length;
  }
  createHash(format.name).update(data.subarray(0, at)).digest().copy(data, at);
  return data;
}

function entrySize(fixed: number, pathLength: number, extended: boolean): number {
  return (fixed + (extended ? 2 : 0) + pathLength + 8) & ~7;
}

function writeEntry(data: Buffer, at: number, fixed: number, entry: IndexEntry): number {
  const extended = entry.skipWorktree || entry.intentToAdd;
  writeStat(data, at, entry.stat);
  data.writeUInt32BE(entry.mode, at + 24);
  data.write(entry.oid, at + STAT_BYTES, "hex");
  data.writeUInt16BE(
    (entry.assumeValid ? ASSUME_VALID : 0) | (extended ? EXTENDED : 0) | entry.stage << 12 |
      Math.min(entry.path.length, 0xfff),
    at + fixed - 2,
  );
  let name = at + fixed;
  if (extended) {
    data.writeUInt16BE(
      (entry.skipWorktree ? SKIP_WORKTREE : 0) | (entry.intentToAdd ? INTENT_TO_ADD : 0),
      name,
    );
    name += 2;
  }
  data.write(entry.path, name, "latin1");
  return at + entrySize(fixed, entry.path.length, extended);
}
