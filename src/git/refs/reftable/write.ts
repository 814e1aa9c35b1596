/**
 * Changes a stack of tables. The caller holds `tables.list.lock`, which git respects too.
 *
 *   write and sync a new table ─▶ write and sync a new list ─▶ rename it over tables.list ─▶ delete unlisted tables
 *
 * The rename applies the whole change, so a kill leaves the old stack or the new one. The new table takes in the
 * small tables below it, which keeps the stack short where git never runs.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { writingTo } from "../../../platform/fs/durable.ts";
import { nodeFiles } from "../../../platform/fs/files.ts";
import { removeFile } from "../../../platform/fs/remove-file.ts";
import { randomBytes } from "../../../platform/hash.ts";
import type { GitConfig } from "../../config/config.ts";
import { fsyncDirectory } from "../../objects/loose.ts";
import { sharedBits, sharedRepositoryMode } from "../../repository/shared-repository.ts";
import { peel } from "../../objects/tag.ts";
import type { ObjectReader, Oid } from "../../types.ts";
import {
  DELETION,
  LOG_BLOCK,
  MAX_BLOCK_BYTES,
  mergeRecords,
  newRecord,
  REF_BLOCK,
  type Section,
  type TableHeader,
  type TableRecord,
} from "./format.ts";
import { logRecords } from "./read.ts";
import { type LogEdit, logRecord, type RefEdit, refRecord } from "./records.ts";
import { forgetStack, mergedRecords, readStack, type Stack, TABLES_LIST } from "./stack.ts";
import { type Sections, serializeTable } from "./table-writer.ts";
import { withFile } from "../../files.ts";

export interface StackChange {
  readonly refs: readonly RefEdit[];
  readonly logs?: readonly LogEdit[];
}

export interface StackSettings {
  readonly blockSize: number;
  /** The permission bits from `core.sharedRepository`, or 0 for none. */
  readonly sharedMode: number;
}

export const DEFAULT_STACK_SETTINGS: StackSettings = { blockSize: 4096, sharedMode: 0 };

/** Larger tables are left for git to merge, because others wait for the lock meanwhile. */
const MAX_MERGED_BYTES = 1 << 20;
/** Only the holder of the lock writes this file, so one name is enough. */
const PENDING = ".agentq-pending";
const TABLE_NAME = /^0x([0-9a-f]+)-0x([0-9a-f]+)-[0-9a-f]+\.ref$/;

/** @throws `config-invalid` */
export function stackSettings(config: GitConfig): StackSettings {
  const key = "reftable.blockSize";
  const blockSize = config.getInteger(key) || DEFAULT_STACK_SETTINGS.blockSize;
  if (blockSize < 0 || blockSize > MAX_BLOCK_BYTES) {
    const message = `${key} is ${blockSize}, which is not between 0 and ${MAX_BLOCK_BYTES}.`;
    throw new AgentqError("config-invalid", message, { details: { key } });
  }
  return { blockSize, sharedMode: sharedRepositoryMode(config) };
}

/** What a ref below `refs/tags/` leads to if it is an annotated tag, and otherwise null. */
export function peeledTag(
  name: string,
  oid: Oid,
  objects: () => ObjectReader | undefined,
): Oid | null {
  const reader = name.startsWith("refs/tags/") ? objects() : undefined;
  const target = reader?.has(oid) ? peel(reader, oid).oid : oid;
  return target === oid ? null : target;
}

/**
 * Applies all of the change or none of it, and makes it durable.
 * @param onVisible called once readers see the change, after which only the sync can fail
 * @throws `repository-corrupt`, `repository-unsupported`, `ref-name-invalid`, `io-error`, or the error of the sync
 */
export function changeStack(
  directory: string,
  change: StackChange,
  { blockSize, sharedMode }: StackSettings,
  onVisible?: () => void,
): void {
  const { kept, header, table } = readStack(directory, (stack) => {
    const index = (stack.at(-1)?.maxIndex ?? 0) + 1;
    const idBytes = stack[0]?.idBytes ?? idBytesOf(change, directory);
    const own = { idBytes, blockSize, minIndex: index, maxIndex: index };
    const added = recordsOf(change, stack, own);
    const kept = stack.slice(0, countKept(directory, stack, serializeTable(own, added).length));
    const taken = stack.slice(kept.length);
    // A deletion must stay for as long as an older table may have the key.
    const merge = (section: Section): readonly TableRecord[] =>
      mergeRecords(mergedRecords(taken, section), added[section])
        .filter(({ type }) => type !== DELETION || kept.length > 0);
    const header = { ...own, minIndex: Math.min(index, ...taken.map(({ minIndex }) => minIndex)) };
    const sections = { [REF_BLOCK]: merge(REF_BLOCK), [LOG_BLOCK]: merge(LOG_BLOCK) };
    return { kept, header, table: serializeTable(header, sections) };
  });
  const names = publish(directory, kept.map(({ name }) => name), header, table, sharedMode);
  onVisible?.();
  fsyncDirectory(directory);
  removeReplaced(directory, names, [...kept, header]);
}

/**
 * Leaves nothing but a detached HEAD in the stack of a worktree that nobody else uses, whatever state it is in.
 * It takes no lock.
 */
export function resetWorktreeStack(gitDir: string, commit: Oid): void {
  const directory = `${gitDir}/reftable`;
  if (holdsOnlyHead(directory, commit)) return;
  if (!fs.lstatSync(directory, { throwIfNoEntry: false })?.isDirectory()) {
    removeFile(directory);
    fs.mkdirSync(directory);
  }
  const { blockSize } = DEFAULT_STACK_SETTINGS;
  const header = { idBytes: commit.length / 2, blockSize, minIndex: 1, maxIndex: 1 };
  const head = refRecord({ name: "HEAD", value: { oid: commit } }, header);
  const table = serializeTable(header, { [REF_BLOCK]: [head], [LOG_BLOCK]: [] });
  const wanted = [TABLES_LIST, ...publish(directory, [], header, table, 0)];
  for (const name of fs.readdirSync(directory).filter((name) => !wanted.includes(name))) {
    fs.rmSync(`${directory}/${name}`, { recursive: true, force: true });
  }
}

function holdsOnlyHead(directory: string, commit: Oid): boolean {
  try {
    forgetStack(directory);
    const [head, ...others] = readStack(directory, (stack) => mergedRecords(stack, REF_BLOCK));
    return head?.key === "HEAD" && head.data.toString("hex", head.start, head.end) === commit &&
      others.length === 0 && fs.readdirSync(directory).length === 2;
  } catch (error) {
    if (isAgentqError(error)) return false;
    throw error;
  }
}

/** An empty stack does not tell the hash function, so the change must. */
function idBytesOf({ refs, logs }: StackChange, directory: string): number {
  const oid = refs[0]?.value?.oid ?? logs?.[0]?.new;
  if (oid !== undefined) return oid.length / 2;
  throw new AgentqError("repository-corrupt", `${directory} has no tables.`, {
    details: { path: directory },
  });
}

function recordsOf({ refs, logs = [] }: StackChange, stack: Stack, header: TableHeader): Sections {
  const byKey = (a: TableRecord, b: TableRecord): number => a.key < b.key ? -1 : 1;
  const deletedLogs = refs.filter(({ value }) => value === null)
    .flatMap(({ name }) => logRecords(stack, name))
    .map(({ key }) => newRecord(key, DELETION, 0));
  const sections = {
    [REF_BLOCK]: refs.map((ref) => refRecord(ref, header)).sort(byKey),
    [LOG_BLOCK]: deletedLogs.concat(logs.map((log) => logRecord(log, header))).sort(byKey),
  };
  if (sections[REF_BLOCK].some(({ key }, i, all) => key === all[i - 1]?.key)) {
    throw new AgentqError("internal", "One transaction changes a ref twice.");
  }
  return sections;
}

/** How many tables stay below a new one of this size, so that each is more than twice as large as the next. */
function countKept(directory: string, stack: Stack, newBytes: number): number {
  let count = stack.length;
  for (let bytes = newBytes; count > 0; count--) {
    const { name, size } = stack[count - 1]!;
    if (size > 2 * bytes || bytes + size > MAX_MERGED_BYTES) break;
    // Git locks the tables that it is merging. It takes those locks only while it holds the list's.
    if (fs.lstatSync(`${directory}/${name}.lock`, { throwIfNoEntry: false })) break;
    bytes += size;
  }
  return count;
}

/** Lists the table above `below`, and returns the new list. */
function publish(
  directory: string,
  below: readonly string[],
  { minIndex, maxIndex }: TableHeader,
  table: Buffer,
  sharedMode: number,
): string[] {
  const hex = (index: number): string => `0x${index.toString(16).padStart(12, "0")}`;
  const name = `${hex(minIndex)}-${hex(maxIndex)}-${randomBytes(4).toString("hex")}.ref`;
  const names = [...below, name];
  replaceFile(directory, name, table, sharedMode);
  // After a power cut, the list must not name a table that is missing.
  writingTo(directory, () => fsyncDirectory(directory));
  replaceFile(directory, TABLES_LIST, Buffer.from(`${names.join("\n")}\n`), sharedMode);
  return names;
}

function replaceFile(directory: string, name: string, content: Buffer, sharedMode: number): void {
  const [pending, path] = [`${directory}/${PENDING}`, `${directory}/${name}`];
  writingTo(path, () => {
    // A killed process, perhaps another user's, may have left this file.
    removeFile(pending);
    withFile(pending, "wx", (fd) => {
      fs.writeFileSync(fd, content);
      if (sharedMode) fs.fchmodSync(fd, sharedBits(fs.fstatSync(fd).mode & 0o7777, sharedMode));
      nodeFiles.sync("reftable.sync", fd);
    });
    fs.renameSync(pending, path);
  });
}

/** Deletes each unlisted table whose updates a listed one covers. That includes those that a kill left behind. */
function removeReplaced(
  directory: string,
  names: readonly string[],
  listed: readonly TableHeader[],
): void {
  try {
    for (const name of fs.readdirSync(directory).filter((name) => !names.includes(name))) {
      const [, min, max] = TABLE_NAME.exec(name)?.map((hex) => parseInt(hex, 16)) ?? [];
      if (min === undefined || max === undefined) continue;
      if (listed.some(({ minIndex, maxIndex }) => minIndex <= min && max <= maxIndex)) {
        removeFile(`${directory}/${name}`);
      }
    }
  } catch {
    // The change is complete, and the next one tries again.
  }
}
