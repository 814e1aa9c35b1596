/**
 * Updates the files of a user's work tree so that the update can be undone at any point.
 *
 * A new file is written next to the old one and renamed over it, so each path has either its old or its new
 * content. An undo touches only the paths that have one of the two.
 */
import type { Buffer } from "node:buffer";
import { currentDirectoryOrNull } from "../../platform/fs/directory.ts";
import { AgentqError, isAgentqError } from "../../errors.ts";
import { quotePath } from "../paths/path-quote.ts";
import type { SmudgeFilter } from "../paths/smudge-filter.ts";
import { conversionFor, toWorkTree } from "../paths/eol.ts";
import { compareFile, type FileComparison } from "../worktree/file-compare.ts";
import { type StatData, UNKNOWN_STAT } from "../index/file-stat.ts";
import type { FileChange } from "./in-progress-plan.ts";
import { newEntry } from "../checkout/checkout-plan.ts";
import { isPlain } from "../checkout/checkout-write.ts";
import { isLargeBlob } from "../objects/object-size.ts";
import type { ChunkedBlob } from "../types.ts";
import type { IndexEntry } from "../index/index-format.ts";
import { asBuffer } from "../objects/oid.ts";
import { isGitlinkMode, isSymlinkMode, MODE } from "../objects/tree.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import { parentOf, type WorkTree } from "../worktree/work-tree.ts";
import { writeObserver } from "./write-observer.ts";

/** The context for writing files. `attributes` are those of the tree that is being written. */
export interface FileWriter extends Omit<FileComparison, "timestamp" | "exact"> {
  /** Part of the name of temporary files: `.agentq-<nonce>`. */
  readonly nonce: string;
  /** Without it, a file with a `filter=` gets its stored content. */
  readonly smudge?: SmudgeFilter;
}

/** An `info/exclude` pattern that matches the temporary files. */
export const UNFINISHED = `.agentq-${"?".repeat(16)}`;

/** The path of the temporary file in a directory. */
export function unfinishedPath(directory: string, nonce: string): string {
  return directory === "" ? `.agentq-${nonce}` : `${directory}/.agentq-${nonce}`;
}

/** Thrown when another process wrote to a path after it was found safe to replace. */
export class ChangedMeanwhile extends Error {
  constructor(readonly path: string) {
    super(`${path} was changed meanwhile`);
  }
}

/** Checks a path. It takes the writer's own `files`, whose cache includes the directories created so far. */
type Guard = (files: WorkTree, path: string) => void;

/**
 * Records the current stat data of the paths. Call it before checking that they are unchanged.
 * @returns a guard that throws {@link ChangedMeanwhile} if a path holds a new or modified file
 */
export function watchPaths(now: WorkTree, changes: readonly FileChange[]): Guard {
  const stampOf = (files: WorkTree, path: string): string | null => {
    const stat = files.lstat(path);
    return stat && !stat.isDirectory()
      ? `${stat.ino} ${stat.mode} ${stat.size} ${stat.mtimeNs}`
      : null;
  };
  const stamps = new Map(changes.map(({ path }) => [path, stampOf(now, path)]));
  return (files, path) => {
    const stamp = stampOf(files, path);
    if (stamp !== null && stamp !== stamps.get(path)) throw new ChangedMeanwhile(path);
  };
}

/**
 * Applies the changes and returns the stat data of each written path.
 * @param assertUntouched called just before a path is replaced, because an agent or editor may still be writing
 */
export async function applyChanges(
  writer: FileWriter,
  changes: readonly FileChange[],
  pause: () => Promise<void> | undefined,
  assertUntouched: Guard,
): Promise<Map<string, StatData>> {
  const { files } = writer;
  const stats = new Map<string, StatData>();
  // Removals first: a directory may have to make room for a file, or a file for a directory.
  for (const { path, before, after } of changes) {
    if (after !== null || before === null) continue;
    assertUntouched(files, path);
    removeTracked(files, path, before.mode);
    await pause();
  }
  for (const { path, after } of changes) {
    if (after === null) continue;
    stats.set(path, writeReplacing(writer, after, assertUntouched));
    await pause();
  }
  writeObserver.getStore()?.(files, changes);
  return stats;
}

function removeTracked(files: WorkTree, path: string, mode: number): void {
  // A submodule's directory is removed only if it is empty.
  if (isGitlinkMode(mode)) return files.pruneEmpty(path);
  const stat = files.lstat(path);
  if (stat !== null && !stat.isDirectory()) files.remove(path);
  // Like git, keep the current directory, because the user's shell is in it.
  files.pruneEmpty(parentOf(path), currentDirectoryOrNull());
}

function writeReplacing(
  writer: FileWriter,
  leaf: TreeLeaf,
  assertUntouched: Guard = () => {},
): StatData {
  const { files, settings, nonce } = writer;
  const { path, mode } = leaf;
  if (isGitlinkMode(mode)) {
    // Nothing can be renamed over a file or link to become a directory.
    assertUntouched(files, path);
    const stat = files.lstat(path);
    if (stat !== null && !stat.isDirectory()) files.remove(path);
    files.makeDirectory(path);
    return UNKNOWN_STAT;
  }
  const temp = unfinishedPath(parentOf(path), nonce);
  const content = streamOf(writer, leaf) ?? contentOf(writer, leaf);
  if (content === null) {
    throw new AgentqError("filter-unavailable", `The content filter of ${quotePath(path)} failed.`);
  }
  if (isSymlinkMode(mode) && settings.symlinks && !("chunks" in content)) {
    files.createLink(temp, content);
  } else files.createFile(temp, content, mode === MODE.executable);
  try {
    if (files.lstat(path)?.isDirectory()) removeEmptyDirectories(files, path);
    assertUntouched(files, path);
    return files.rename(temp, path);
  } catch (error) {
    files.remove(temp);
    throw error;
  }
}

/** Only empty directories should be left by now. Any file makes the rename fail, and the update is undone. */
function removeEmptyDirectories(files: WorkTree, path: string): void {
  for (const { name, isDirectory } of files.list(path)) {
    if (isDirectory) removeEmptyDirectories(files, `${path}/${name}`);
  }
  files.pruneEmpty(path);
}

/** The blob of a large file that is written as it is stored, so that it need not fit in memory. */
function streamOf(
  { objects, attributes, settings, smudge }: FileWriter,
  leaf: TreeLeaf,
): ChunkedBlob | undefined {
  const isFiltered = smudge &&
    conversionFor(attributes.of(leaf.path), settings.eol).filter !== null;
  if (isFiltered || !isPlain(leaf, settings, attributes)) return undefined;
  const { type, size } = objects.stat(leaf.oid);
  return isLargeBlob(type, size) ? objects.read(leaf.oid).large : undefined;
}

/** What the file for a leaf holds. Null if its filter fails. */
export function contentOf(
  { objects, attributes, settings, smudge }: FileWriter,
  { path, mode, oid }: TreeLeaf,
): Buffer | null {
  const blob = objects.read(oid).data;
  if (isSymlinkMode(mode)) return asBuffer(blob);
  const conversion = conversionFor(attributes.of(path), settings.eol);
  const converted = toWorkTree(blob, conversion, oid);
  const content = smudge && conversion.filter !== null
    ? smudge.run(conversion.filter, path, oid, converted)
    : converted;
  return content && asBuffer(content);
}

/**
 * Reverts {@link applyChanges}, even if it was interrupted.
 * @param before the writer for HEAD's tree; @param after the writer for the tree that was being written
 * @returns the paths that hold neither version, which are left unchanged
 */
export function undoChanges(
  before: FileWriter,
  after: FileWriter,
  changes: readonly FileChange[],
): string[] {
  const { files } = before;
  function holds(writer: FileWriter, leaf: TreeLeaf): boolean {
    // A smudge filter may need the network, so a filtered file is compared as `git add` would store it.
    const { filter } = conversionFor(writer.attributes.of(leaf.path), writer.settings.eol);
    const exact = filter === null || !writer.smudge?.isConfigured(filter);
    return compareFile({ ...writer, timestamp: null, exact }, newEntry(leaf, UNKNOWN_STAT))
      .state === "same";
  }
  const open: IndexEntry[] = [];
  // New files go first. After a rename that changes only case, one of them answers to the old name too.
  const added = changes.filter((change) => change.before === null);
  for (const change of [...added, ...changes.filter((change) => change.before !== null)]) {
    const { path } = change;
    files.remove(unfinishedPath(parentOf(path), before.nonce));
    const file = change.before !== null && !isGitlinkMode(change.before.mode);
    if (file && holds(before, change.before!)) continue;
    if (change.after !== null) {
      if (holds(after, change.after)) removeTracked(files, path, change.after.mode);
      else if (files.lstat(path) === null) files.pruneEmpty(parentOf(path));
    }
    if (change.before !== null) open.push(change.before);
  }
  // The new files are gone now, so a file can be restored where the merge had created a directory.
  const strange: string[] = [];
  for (const entry of open) {
    const obstacle = files.obstacle(entry.path);
    const submodule = isGitlinkMode(entry.mode) && obstacle?.path === entry.path &&
      obstacle.stat.isDirectory();
    if (submodule || entry.skipWorktree && obstacle === null) continue;
    if (obstacle === null) restore(before, entry);
    else strange.push(entry.path);
  }
  return strange;
}

/** An undo must not depend on a filter. If that fails, the file gets its stored content. */
function restore(writer: FileWriter, entry: IndexEntry): void {
  try {
    writeReplacing(writer, entry);
  } catch (error) {
    if (!isAgentqError(error, "filter-unavailable")) throw error;
    const { smudge: _, ...unfiltered } = writer;
    writeReplacing(unfiltered, entry);
  }
}
