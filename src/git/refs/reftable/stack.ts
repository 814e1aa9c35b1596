/**
 * Reads a stack of tables. `reftable/tables.list` names them, oldest first, and a newer record hides an older one.
 *
 * Reading takes no lock. A table never changes, but a compaction may delete it at any time. The list has then
 * changed too, and the read starts again.
 */
import type { Buffer } from "node:buffer";
import fs from "node:fs";
import { AgentqError } from "../../../errors.ts";
import { errnoOf, ioError } from "../../../platform/fs/durable.ts";
import { DELETION, FormatError, mergeRecords, type Section, type TableRecord } from "./format.ts";
import { openTable, type Table, type TableSource, UnsupportedTable } from "./table-reader.ts";
import { readAt, withFile } from "../../files.ts";

export const TABLES_LIST = "tables.list";

export interface StackedTable extends Table {
  readonly name: string;
}
export type Stack = readonly StackedTable[];

/** A file up to this size is read at once. A larger one is read in pieces of this size. */
const WINDOW_BYTES = 64 * 1024;
const MAX_LIST_BYTES = 1 << 20;
const CACHED_STACKS = 16;
/** O_NONBLOCK avoids blocking on a FIFO. */
const READ = fs.constants.O_RDONLY | (fs.constants.O_NONBLOCK ?? 0);

const cache = new Map<string, { readonly list: string; readonly stack: Stack }>();

/** A listed table does not exist. */
class MissingTable extends Error {}

/**
 * Calls `read` with the current tables of the stack in `directory`. It may be called again, so it must change nothing.
 * @throws `repository-corrupt`, `repository-unsupported`, `io-error`
 */
export function readStack<T>(directory: string, read: (stack: Stack) => T): T {
  for (let failedList: string | undefined;;) {
    const list = readList(directory);
    try {
      return read(openStack(directory, list));
    } catch (error) {
      forgetStack(directory);
      if (!(error instanceof MissingTable)) throw error;
      if (list === failedList) throw damaged(error.message, "the file is listed, but missing");
      failedList = list;
    }
  }
}

/** Makes the next read open the tables again, and so notice damage. A writer calls this before it compares. */
export function forgetStack(directory: string): void {
  cache.delete(directory);
}

/** The newest record of each key that begins with `prefix`, in order, with the deletions. */
export function mergedRecords(stack: Stack, section: Section, prefix = ""): readonly TableRecord[] {
  return stack.reduceRight<readonly TableRecord[]>(
    (newer, table) => mergeRecords(table.list(section, prefix), newer),
    [],
  );
}

export const liveRecords = (stack: Stack, section: Section, prefix: string): TableRecord[] =>
  mergedRecords(stack, section, prefix).filter(({ type }) => type !== DELETION);

function readList(directory: string): string {
  const path = `${directory}/${TABLES_LIST}`;
  try {
    const { size, bytes } = readPart(path, 0, MAX_LIST_BYTES);
    if (size > MAX_LIST_BYTES) throw damaged(path, "it is larger than 1 MiB");
    return bytes.toString();
  } catch (error) {
    throw error instanceof MissingTable ? damaged(path, "the file is missing") : error;
  }
}

function openStack(directory: string, list: string): Stack {
  const known = cache.get(directory);
  if (known?.list === list) return known.stack;
  const path = `${directory}/${TABLES_LIST}`;
  const stack: StackedTable[] = [];
  for (const name of list.split("\n").filter((line) => line !== "")) {
    if (!/^\w[\w.-]{0,254}$/.test(name)) throw damaged(path, "a line is not the name of a table");
    const table = known?.stack.find((one) => one.name === name) ?? openNamed(directory, name);
    const below = stack.at(-1);
    if (
      below &&
      (below.idBytes !== table.idBytes || below.name === name || below.maxIndex > table.maxIndex)
    ) {
      throw damaged(path, `${name} cannot follow ${below.name}`);
    }
    stack.push(table);
  }
  if (cache.size >= CACHED_STACKS) cache.clear();
  cache.set(directory, { list, stack });
  return stack;
}

/** Opens a table whose errors name its file. */
function openNamed(directory: string, name: string): StackedTable {
  const path = `${directory}/${name}`;
  function explained<T>(read: () => T): T {
    try {
      return read();
    } catch (cause) {
      if (cause instanceof FormatError) throw damaged(path, cause.message);
      if (!(cause instanceof UnsupportedTable)) throw cause;
      throw new AgentqError("repository-unsupported", `The table ${path} ${cause.message}.`, {
        hint: "Use a newer agentq, or make a clone with git clone --ref-format=files.",
        details: { path },
      });
    }
  }
  const table = explained(() => openTable(fileSource(path)));
  return {
    ...table,
    name,
    list: (section, prefix) => explained(() => table.list(section, prefix)),
    find: (section, key) => explained(() => table.find(section, key)),
  };
}

/** Keeps the piece that was read last, and no descriptor. */
function fileSource(path: string): TableSource {
  const first = readPart(path, 0, WINDOW_BYTES);
  let [windowAt, window] = [0, first.bytes];
  return {
    size: first.size,
    read(at, length) {
      if (at < windowAt || at + length > windowAt + window.length) {
        [windowAt, window] = [at, readPart(path, at, Math.max(length, WINDOW_BYTES)).bytes];
        if (window.length < length) throw new FormatError("it is cut off");
      }
      return window.subarray(at - windowAt, at - windowAt + length);
    },
  };
}

/** Reads up to `length` bytes, and returns them with the size of the file. */
function readPart(path: string, at: number, length: number): { size: number; bytes: Buffer } {
  try {
    return withFile(path, READ, (fd) => {
      const stat = fs.fstatSync(fd);
      if (!stat.isFile()) throw damaged(path, "it is not a regular file");
      const bytes = readAt(fd, at, Math.max(0, Math.min(length, stat.size - at)));
      return { size: stat.size, bytes };
    });
  } catch (cause) {
    // NFS reports a file that another machine deleted as stale.
    const isMissing = ["ENOENT", "ENOTDIR", "ESTALE"].includes(errnoOf(cause) ?? "");
    throw isMissing ? new MissingTable(path) : ioError("read", path, cause);
  }
}

function damaged(path: string, reason: string): AgentqError {
  return new AgentqError("repository-corrupt", `The reftable file ${path} is damaged: ${reason}.`, {
    hint: "Restore its folder from a backup. Or make a new clone, and copy your work into it.",
    details: { path },
  });
}
