/**
 * Reads refs and reflogs in the reftable format. Start here for this folder: stack.ts finds the tables, and write.ts
 * adds one. A linked worktree has a second stack, for HEAD and its other own refs.
 */
import { Buffer } from "node:buffer";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { isZeroOid } from "../../objects/object-format.ts";
import type { Oid } from "../../types.ts";
import { isPerWorktreeRef } from "../ref-name.ts";
import type { ReflogEntry } from "../reflog.ts";
import type { RefDirectories, RefValue } from "../refs.ts";
import {
  Cursor,
  DELETION,
  LOG_BLOCK,
  PEELED,
  REF_BLOCK,
  SYMBOLIC,
  type TableRecord,
} from "./format.ts";
import { liveRecords, readStack, type Stack } from "./stack.ts";
import { readLogValue } from "./table-reader.ts";

export interface TableRef {
  readonly name: string;
  readonly value: RefValue;
  /** The object that an annotated tag leads to, if the table records it. */
  readonly peeled: Oid | null;
}

/** Whether a table holds this ref. FETCH_HEAD and MERGE_HEAD are files in every repository. */
export const isInTable = ({ refStorage }: RefDirectories, name: string): boolean =>
  refStorage === "reftable" && name !== "FETCH_HEAD" && name !== "MERGE_HEAD";

/** The directory of the stack that holds this ref. */
export const stackOf = (dirs: RefDirectories, name: string): string =>
  `${isPerWorktreeRef(name) ? dirs.gitDir : dirs.commonDir}/reftable`;

/** Does not follow symbolic refs. @throws as {@link readStack} */
export function readTableRef(dirs: RefDirectories, name: string): RefValue | null {
  const key = byteString(name);
  return readStack(stackOf(dirs, name), (stack) => {
    for (const table of stack.toReversed()) {
      const record = table.find(REF_BLOCK, key);
      if (record) return record.type === DELETION ? null : decodeRef(record, table.idBytes).value;
    }
    return null;
  });
}

/** The refs that begin with one of `prefixes`. Those of each stack are from one moment. @throws as {@link readStack} */
export function listTableRefs(dirs: RefDirectories, prefixes: readonly string[]): TableRef[] {
  const list = (directory: string): TableRef[] =>
    readStack(
      `${directory}/reftable`,
      (stack) =>
        prefixes.flatMap((prefix) => liveRecords(stack, REF_BLOCK, byteString(prefix)))
          .map((record) => decodeRef(record, stack[0]!.idBytes)),
    );
  if (dirs.gitDir === dirs.commonDir) return list(dirs.commonDir);
  return list(dirs.commonDir).filter(({ name }) => !isPerWorktreeRef(name))
    .concat(list(dirs.gitDir).filter(({ name }) => isPerWorktreeRef(name)));
}

/** Newest first. An entry without a new id marks a deletion or an empty log, and is left out. */
export function readTableLog(dirs: RefDirectories, name: string): ReflogEntry[] {
  const entries = readStack(
    stackOf(dirs, name),
    (stack) => logRecords(stack, name).map((record) => decodeLog(record, stack[0]!.idBytes)),
  );
  return entries.flatMap((entry, i) => {
    if (isZeroOid(entry.new)) return [];
    // A table records a rename as a deletion and a creation, where a file has one entry.
    const before = entries[i + 1];
    const isRename = entry.old === null && before?.message === entry.message &&
      isZeroOid(before.new);
    return isRename ? { ...entry, old: before.old } : entry;
  });
}

/** Whether the ref has a log, even an empty one. */
export const hasTableLog = (dirs: RefDirectories, name: string): boolean =>
  readStack(stackOf(dirs, name), (stack) => logRecords(stack, name).length > 0);

export const logRecords = (stack: Stack, name: string): TableRecord[] =>
  liveRecords(stack, LOG_BLOCK, `${byteString(name)}\0`);

function decodeRef({ key, type, data, start, end }: TableRecord, idBytes: number): TableRef {
  return {
    name: /[\x80-\xff]/.test(key) ? Buffer.from(key, "latin1").toString() : key,
    value: type === SYMBOLIC
      ? { target: new Cursor(data, start, end).text() }
      : { oid: data.toString("hex", start, start + idBytes) },
    peeled: type === PEELED ? data.toString("hex", start + idBytes, end) : null,
  };
}

function decodeLog({ data, start, end }: TableRecord, idBytes: number): ReflogEntry {
  const { seconds, messageAt } = readLogValue(new Cursor(data, start, end), idBytes);
  const old = data.toString("hex", start, start + idBytes);
  return {
    old: isZeroOid(old) ? null : old,
    new: data.toString("hex", start + idBytes, start + 2 * idBytes),
    seconds,
    message: data.toString("utf8", messageAt, end).replace(/\n$/, ""),
  };
}
