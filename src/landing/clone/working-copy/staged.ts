/** Keeps what only the index says, and `git add -A` would undo: a removal by `git rm --cached`, and an executable bit. */
import fs from "node:fs";
import { Buffer } from "node:buffer";
import { AgentqError } from "../../../errors.ts";
import { newEntry } from "../../../git/checkout/checkout-plan.ts";
import { type StatData, UNKNOWN_STAT } from "../../../git/index/file-stat.ts";
import type { IndexEntry } from "../../../git/index/index-format.ts";
import type { TreeLeaf } from "../../../git/index/tree-leaves.ts";
import type { changedLeaves } from "../../../git/index/write-tree.ts";
import { isFileMode, MODE } from "../../../git/objects/tree.ts";
import { listPaths, shellPath } from "../../../git/paths/path-quote.ts";
import type { Oid } from "../../../git/types.ts";
import { pathText } from "../../../merge/state.ts";
import { writingTo } from "../../../platform/fs/durable.ts";
import { fsPath } from "../../../platform/fs/path-bytes.ts";

export interface KeptStaging {
  /** The files whose removal is staged, although they exist and are not ignored. */
  readonly removals: readonly string[];
  /** The files that lack their staged mode. */
  readonly modes: readonly TreeLeaf[];
}

/**
 * @param staged how the index differs from HEAD
 * @param work the entries that `git add -A` makes
 */
export function keepStaging(
  workTree: string,
  staged: ReturnType<typeof changedLeaves<IndexEntry>>,
  work: readonly IndexEntry[],
): KeptStaging & { readonly entries: readonly IndexEntry[] } {
  const changes = new Map(staged.map((change) => [change.path, change]));
  const oldModes = new Map(staged.map(({ before }) => [before?.oid, before?.mode]));
  const isMoved = (oid: Oid): boolean =>
    staged.some(({ path, before, after }) =>
      before === null && after!.oid === oid && wasRenamed(fsPath(workTree, path))
    );
  const removals: string[] = [];
  const modes: TreeLeaf[] = [];
  const entries = work.flatMap((entry) => {
    const { path, oid } = entry;
    const change = changes.get(path);
    if (change === undefined) return entry;
    const { before, after } = change;
    if (after === null) {
      // After `git mv`, a file at the old path is a new one.
      if (isMoved(before!.oid)) return entry;
      removals.push(path);
      return [];
    }
    // A moved file brings its mode along.
    const oldMode = before?.mode ?? oldModes.get(after.oid) ?? MODE.file;
    const isUndone = entry.mode === oldMode && after.mode !== oldMode;
    if (!isUndone || !isFileMode(oldMode) || !isFileMode(after.mode)) return entry;
    // A rename changes the ctime too.
    const isRenamed = before === null && oldModes.has(after.oid);
    if (!isRenamed && wasOnlyChmodded(after.stat, entry.stat)) return entry;
    const leaf = { path, oid, mode: after.mode };
    modes.push(leaf);
    return newEntry(leaf, UNKNOWN_STAT);
  });
  return { entries, removals, modes };
}

/** A rename changes only the ctime. A copy is written anew, or gets a time from before its birth. Empty files all look alike. */
function wasRenamed(file: fs.PathLike): boolean {
  const stat = fs.lstatSync(file, { throwIfNoEntry: false });
  return stat !== undefined && stat.size > 0 && stat.birthtimeMs > 0 &&
    stat.birthtimeMs <= stat.mtimeMs && stat.mtimeMs < stat.ctimeMs;
}

/** Whether only the mode can have changed since the file was staged. The user has then taken the staged mode back. */
function wasOnlyChmodded(staged: StatData, now: StatData): boolean {
  const same = ["mtimeSec", "mtimeNsec", "ino", "uid", "gid", "size"] as const;
  return same.every((field) => staged[field] === now[field]) &&
    (staged.ctimeSec !== now.ctimeSec || staged.ctimeNsec !== now.ctimeNsec);
}

/** For more files than this, a hint names their folders. */
const MAX_PATHSPECS = 20;

/** The folders of these files, without those that lie in another. A file at the top stands for itself. */
function outermostFolders(paths: readonly string[]): string[] {
  const sorted = paths.map((path) => path.replace(/\/[^/]*$/, "/")).sort();
  const outermost: string[] = [];
  for (const path of sorted) {
    const last = outermost.at(-1);
    if (!last?.endsWith("/") || !path.startsWith(last)) outermost.push(path);
  }
  return outermost;
}

/**
 * Gives the files their staged modes, so that the next commit does not undo this one.
 * @throws `work-tree-dirty` for a removed file that exists, because one that was made again after `git rm` looks the
 *   same as one that `git rm --cached` left
 */
export function settleStaging(workTree: string, kept: KeptStaging): void {
  const { removals } = kept;
  if (removals.length > 0) {
    const named = removals.length > MAX_PATHSPECS ? outermostFolders(removals) : removals;
    const pathspecs = named.map((path) => shellPath(`:(top,literal)${path}`)).join(" ");
    throw new AgentqError(
      "work-tree-dirty",
      `The removal of ${listPaths(removals)} is staged, but a file is at that path.`,
      {
        hint: "If it should stay out of the repository, list the path in .gitignore.\n" +
          `If it belongs on the branch, run: git add -- ${pathspecs}\n` +
          "Then run the same command again.",
        details: { paths: removals.map(pathText) },
      },
    );
  }
  for (const { path, mode } of kept.modes) {
    const file = Buffer.concat([Buffer.from(`${workTree}/`), Buffer.from(path, "latin1")]);
    writingTo(file.toString(), () => {
      const old = fs.statSync(file).mode;
      fs.chmodSync(file, mode === MODE.executable ? old | (old & 0o444) >> 2 : old & ~0o111);
    });
  }
}
