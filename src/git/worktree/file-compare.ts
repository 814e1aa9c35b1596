/** Compares a work tree file with its index entry: by stat data if that is conclusive, else by content. */
import type { BigIntStats } from "node:fs";
import { createHash } from "../../platform/hash.ts";
import { modeOfNew } from "../../platform/fs/umask.ts";
import type { AttributeLookup } from "../paths/attributes.ts";
import type { CleanFilter } from "../paths/clean-filter.ts";
import { conversionFor, convertsNothing, toRepository, toWorkTree } from "../paths/eol.ts";
import {
  isPlainlySame,
  isRacy,
  isStatOf,
  type StatData,
  statData,
  type Timestamp,
} from "../index/file-stat.ts";
import type { IndexEntry } from "../index/index-format.ts";
import { lfsPointer } from "../objects/lfs-pointer.ts";
import { hasId } from "../objects/oid.ts";
import { isGitlinkMode, isSymlinkMode, MODE } from "../objects/tree.ts";
import type { ObjectReader, Oid } from "../types.ts";
import { chunkedFile, LARGE_FILE_BYTES } from "./large-file.ts";
import type { WorkTree } from "./work-tree.ts";
import type { WorkTreeSettings } from "./work-tree-settings.ts";
import { formatOf, isEmptyBlob } from "../objects/object-format.ts";

export interface FileComparison {
  readonly files: WorkTree;
  readonly objects: ObjectReader;
  readonly settings: WorkTreeSettings;
  readonly attributes: AttributeLookup;
  /** The index's own mtime; null to read every file. */
  readonly timestamp: Timestamp | null;
  /**
   * Requires a file to have exactly the bytes that a checkout would write. Otherwise it is enough that `git add` would
   * produce the same blob, so different line endings may not count as a change.
   */
  readonly exact?: boolean;
  /** Also requires the type and permissions of a newly written file. Only for work trees that agentq owns. */
  readonly asNew?: boolean;
  readonly clean?: CleanFilter;
}

/**
 * The result of a comparison. `same` carries new stat data if the file had to be read. `modified` covers the content
 * and the executable bit. `filtered` means that the answer depends on a filter program that failed or was not run.
 */
export type FileState =
  | { readonly state: "same"; readonly stat: StatData | null }
  | { readonly state: "deleted" | "modified" | "type changed" }
  | { readonly state: "filtered"; readonly filter: string };

const SAME: FileState = { state: "same", stat: null };

/** Compares one entry (stage 0, not skipped) with its file. Submodules are not looked into. */
export function compareFile(context: FileComparison, entry: IndexEntry): FileState {
  const { files, settings } = context;
  if (isUntouched(context, entry)) return SAME;
  const stat = files.lstat(entry.path);
  if (isGitlinkMode(entry.mode)) {
    if (stat === null || stat.isDirectory()) return SAME;
    return { state: "type changed" };
  }
  if (stat === null) return { state: "deleted" };
  if (!hasEntryType(stat, entry.mode, settings.symlinks)) {
    return { state: stat.isDirectory() ? "deleted" : "type changed" };
  }
  if (context.asNew && !settings.symlinks && stat.isSymbolicLink()) {
    return { state: "type changed" };
  }
  if (settings.fileMode && stat.isFile() && !isSymlinkMode(entry.mode)) {
    const executable = (Number(stat.mode) & 0o100) !== 0;
    if (executable !== (entry.mode === MODE.executable)) return { state: "modified" };
  }
  if (
    isStatOf(entry.stat, stat, settings.trust) && !isRacy(entry.stat, context.timestamp) &&
    // Size 0 for content that isn't empty is how git marks an entry to be read again.
    (entry.stat.size !== 0 || isEmptyBlob(entry.oid))
  ) {
    return SAME;
  }
  if (context.asNew && settings.fileMode && stat.isFile()) {
    const wanted = modeOfNew(entry.mode === MODE.executable ? 0o777 : 0o666);
    if ((Number(stat.mode) & 0o7777) !== wanted) return { state: "modified" };
  }
  return compareContent(context, entry, stat);
}

/** A fast path without bigints for the usual case: all stat fields match the entry, so no setting matters. */
function isUntouched(
  { files, timestamp }: FileComparison,
  { path, mode, stat }: IndexEntry,
): boolean {
  if (stat.size === 0 || isRacy(stat, timestamp)) return false;
  const now = files.glance(path);
  return now !== null && ((now.mode ^ mode) & TYPE_AND_EXECUTABLE) === 0 &&
    isPlainlySame(stat, now);
}

const TYPE_AND_EXECUTABLE = 0o170100;

function hasEntryType(stat: BigIntStats, mode: number, symlinks: boolean): boolean {
  if (!isSymlinkMode(mode)) return stat.isFile();
  return stat.isSymbolicLink() || (!symlinks && stat.isFile());
}

/** Reads the file, converts it as `git add` would, and compares object ids. */
function compareContent(
  context: FileComparison,
  entry: Pick<IndexEntry, "path" | "mode" | "oid">,
  stat: BigIntStats,
): FileState {
  const { files, objects, settings, attributes } = context;
  const same: FileState = { state: "same", stat: statData(stat) };
  if (stat.isSymbolicLink()) {
    const target = files.readLink(entry.path);
    return hasId("blob", target, entry.oid) ? same : { state: "modified" };
  }
  if (stat.size > LARGE_FILE_BYTES) {
    const conversion = conversionFor(attributes.of(entry.path), settings.eol);
    // A checkout writes the blob as it is, unless it adds carriage returns.
    const asWritten = conversion.lineEnds.endsWith("-crlf")
      ? null
      : { ...conversion, lineEnds: "binary" as const };
    const applied = context.exact ? asWritten : conversion;
    const blob = applied &&
      chunkedFile(files, entry.path, Number(stat.size), applied, formatOf(entry.oid));
    if (blob !== null) return blob.oid === entry.oid ? same : { state: "modified" };
  }
  const content = files.readFile(entry.path);
  const identical = hasId("blob", content, entry.oid);
  if (isSymlinkMode(entry.mode)) return identical ? same : { state: "modified" };
  if (identical && !context.exact) return same;
  const conversion = conversionFor(attributes.of(entry.path), settings.eol);
  if (context.exact) {
    if (convertsNothing(conversion)) return identical ? same : { state: "modified" };
    const wanted = toWorkTree(objects.read(entry.oid).data, conversion, entry.oid);
    return content.equals(wanted) ? same : { state: "modified" };
  }
  const { filter } = conversion;
  let cleaned: Uint8Array | null | undefined = content;
  if (filter !== null) {
    const matches = matchesPointer(objects, entry.oid, content);
    if (matches !== null) return matches ? same : { state: "modified" };
    cleaned = context.clean?.(filter, entry.path, content);
    if (!cleaned) return { state: "filtered", filter };
  } else if (convertsNothing(conversion)) return { state: "modified" };
  const staged = () => objects.read(entry.oid).data;
  const blob = toRepository(cleaned, conversion, staged);
  return blob !== null && hasId("blob", blob, entry.oid) ? same : { state: "modified" };
}

/** Whether `content` matches the LFS pointer in blob `oid`. Null if the blob is not an LFS pointer. */
function matchesPointer(objects: ObjectReader, oid: Oid, content: Uint8Array): boolean | null {
  const pointer = lfsPointer(objects, oid);
  if (!pointer) return null;
  if (pointer.original === undefined && pointer.size !== content.length) return false;
  return createHash("sha256").update(content).digest("hex") ===
    (pointer.original ?? pointer.sha256);
}
