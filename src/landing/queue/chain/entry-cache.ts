/**
 * Caches recently read chain entries in one file, so that the next run requests only new entries.
 *
 *     file   = "agentq entries 1\n" entry…, the last used first
 *     entry  = oid " " length, ten digits "\n" content of the commit
 *
 * Entries are immutable and checked against their id, so a torn, stale or forged file only causes cache misses.
 * The file is therefore not synced, and write errors are ignored.
 */
import { Buffer } from "node:buffer";
import { existsSync, renameSync, unlinkSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { attempt } from "../../../errors.ts";
import { hasId, isOid } from "../../../git/objects/oid.ts";
import type { Oid } from "../../../git/types.ts";
import { randomBytes } from "../../../platform/hash.ts";
import { makeBelow } from "../../../platform/fs/make-below.ts";
import { readPlainFile } from "../../../platform/fs/plain-file.ts";

export interface EntryCache {
  /** The content of commit `oid`, or undefined if it is not cached. */
  get(oid: Oid): Uint8Array | undefined;
  /** Caches a commit that was read from the origin. */
  put(oid: Oid, content: Uint8Array): void;
  /** Writes the file, if there is something new to write. Never fails. */
  save(): void;
}

const MAGIC = Buffer.from("agentq entries 1\n");
/** The part of an entry's header that follows the id. */
const LENGTH_BYTES = 1 + 10 + 1;
/** Enough for the 100 tickets that `status` lists and the results of this machine's tickets. */
const MAX_ENTRIES = 512;
const MAX_FILE_BYTES = 1024 * 1024;
/** Larger entries are not cached. */
const MAX_ENTRY_BYTES = 64 * 1024;

/** The cache in `file`, which is read when first needed. */
export function openEntryCache(file: string): EntryCache {
  let read: Map<Oid, Buffer> | null = null;
  const used = new Map<Oid, Uint8Array>();
  let fresh = false;
  // Create a missing state directory, unless it was moved away during this run.
  const state = dirname(dirname(file));
  const base = existsSync(state) ? state : null;

  return {
    get(oid) {
      read ??= readEntries(file);
      const content = used.get(oid) ?? read.get(oid);
      if (content === undefined || used.has(oid)) return content;
      if (!hasId("commit", content, oid)) {
        read.delete(oid);
        return undefined;
      }
      used.set(oid, content);
      return content;
    },
    put(oid, content) {
      if (content.length > MAX_ENTRY_BYTES || used.size >= MAX_ENTRIES || used.has(oid)) return;
      used.set(oid, content);
      fresh = true;
    },
    save() {
      if (!fresh) return;
      fresh = false;
      const parts: Uint8Array[] = [MAGIC];
      let bytes = MAGIC.length;
      for (const [oid, content] of new Map([...used, ...(read ?? readEntries(file))])) {
        bytes += oid.length + LENGTH_BYTES + content.length;
        if (parts.length > 2 * MAX_ENTRIES || bytes > MAX_FILE_BYTES) break;
        parts.push(Buffer.from(`${oid} ${String(content.length).padStart(10, "0")}\n`), content);
      }
      replace(file, base, Buffer.concat(parts));
    },
  };
}

function readEntries(file: string): Map<Oid, Buffer> {
  const entries = new Map<Oid, Buffer>();
  const bytes = attempt(() => readPlainFile(file, { limit: MAX_FILE_BYTES }));
  if (!bytes) return entries;
  const data = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (!data.subarray(0, MAGIC.length).equals(MAGIC)) return entries;
  for (let at = MAGIC.length; at < data.length;) {
    const space = data.indexOf(" ", at);
    if (space < 0) break;
    const oid = data.toString("latin1", at, space);
    const length = Number(data.toString("latin1", space + 1, space + 11));
    at = space + LENGTH_BYTES;
    if (!isOid(oid) || !(length >= 0 && length <= data.length - at)) break;
    entries.set(oid, data.subarray(at, at + length));
    at += length;
  }
  return entries;
}

function replace(file: string, base: string | null, data: Uint8Array): void {
  const part = `${file}.${randomBytes(6).toString("hex")}`;
  try {
    makeBelow(base, dirname(file), 0o700);
    writeFileSync(part, data, { mode: 0o600, flag: "wx" });
    renameSync(part, file);
  } catch {
    attempt(() => unlinkSync(part));
  }
}
