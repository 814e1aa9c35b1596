/**
 * Finds the documents that the commands of a trial read, by their access times. It can miss a read, so it only leads to advice.
 *
 *   mark ─▶ command ─▶ record ─▶ mark those that it read ─▶ command ─▶ record ─▶ … ─▶ unmark
 *
 * A mark is an old access time and a new modification time. Without the latter, a warm build would not read the file again.
 */
import fs from "node:fs";
import { join } from "node:path";
import { statData } from "../../../git/index/file-stat.ts";
import { lockIndex, readSparseIndex } from "../../../git/index/index-file.ts";
import { formatOf } from "../../../git/objects/object-format.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import { fsPath } from "../../../platform/fs/path-bytes.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import { fileOfCheck } from "../checkouts/check-repository.ts";
import { trackedIn } from "./checkout-state.ts";
import type { Job } from "./job.ts";
import { quietly } from "./locks.ts";
import type { Redact } from "./output.ts";
import type { Check, Reads } from "./types.ts";

export const DOCUMENT_ENDINGS: readonly string[] = [".md", ".mdx", ".rst", ".adoc"];

/** Seconds since 1970. Linux and macOS record a read if the access time is older than the last change. */
const LONG_AGO = 1e9;

const setMark = (file: fs.PathLike): void => fs.lutimesSync(file, LONG_AGO, new Date());
const isUnread = (stat: fs.Stats | undefined): boolean => stat?.atimeMs === LONG_AGO * 1000;

function recordsReads(file: string): boolean {
  setMark(file);
  fs.readFileSync(file);
  return !isUnread(fs.lstatSync(file));
}

export interface ReadWatch {
  /** One for each command that could be watched. */
  readonly reads: readonly Reads[];
  during<T>(check: Check, run: () => Promise<T>): Promise<T>;
  /** Restores the modification times, so that the builds of later runs are not misled. */
  unmark(): void;
}

export function watchReads(job: Job, hide: Redact): ReadWatch {
  const head = fileOfCheck(job.gitDir, "HEAD");
  const reads: Reads[] = [];
  /** The modification times of each document, before and with its mark. */
  const marks = new Map<string, { original: number; marked: number }>();

  /** A generated document that looked new would keep make from generating it. */
  function listDocuments(): string[] {
    const generated = (job.regenerate ?? []).map(({ paths }) => pathMatcher(paths));
    return trackedIn(job).map(({ path }) => path).filter((path) =>
      DOCUMENT_ENDINGS.some((ending) => path.endsWith(ending)) &&
      !generated.some((matches) => matches(path))
    );
  }

  /** Also updates the check's index, because `git diff-index` takes a new time for a change. */
  function mark(paths: readonly string[]): void {
    const [files, format] = [openWorkTree(job.path), formatOf(job.tree)];
    const indexPath = fileOfCheck(job.gitDir, "index");
    const written = Math.floor(fs.statSync(indexPath).mtimeMs) / 1000;
    const { entries, cacheTree } = readSparseIndex(indexPath, format);
    const wanted = new Set(paths);
    const lock = lockIndex(indexPath, null, format);
    try {
      const updated = entries.map((entry) => {
        const { path } = entry;
        const before = wanted.has(path) && files.glance(path);
        if (!before) return entry;
        setMark(fsPath(job.path, path));
        const original = marks.get(path)?.original ?? before.mtimeMs;
        marks.set(path, { original, marked: files.glance(path)!.mtimeMs });
        return { ...entry, stat: statData(files.lstat(path)!) };
      });
      lock.commit({ entries: updated, cacheTree });
    } finally {
      lock.release();
    }
    // Git compares the content of files that are newer than the index, so it still sees real changes.
    fs.utimesSync(indexPath, written, written);
  }

  /** Forgets the documents that a command has rewritten or deleted. */
  function inspect(): Pick<Reads, "read" | "unread"> {
    const files = openWorkTree(job.path);
    const found = { read: [] as string[], unread: [] as string[] };
    for (const [path, { marked }] of marks) {
      const stat = files.glance(path);
      if (stat === null || stat.mtimeMs !== marked) marks.delete(path);
      else found[isUnread(stat) ? "unread" : "read"].push(path);
    }
    return found;
  }

  function prepare(): boolean {
    // The checkout and its git directory may be on different file systems.
    if (![head, join(job.path, ".git")].every(recordsReads)) return false;
    const paths = reads.at(-1)?.read ?? listDocuments();
    if (paths.length > 0) mark(paths);
    setMark(head);
    return true;
  }

  return {
    reads,
    async during(check, run) {
      let isWatched = false;
      // A sandbox may mount files read-only, and reads then leave no trace.
      if (check.sandbox.length === 0) quietly(() => isWatched = prepare());
      const result = await run();
      if (!isWatched) return result;
      quietly(() => {
        const usedGit = !isUnread(fs.lstatSync(head, { throwIfNoEntry: false }));
        const command = hide(check.command);
        reads.push({ position: check.position!, command, usedGit, ...inspect() });
      });
      return result;
    },
    unmark() {
      inspect();
      for (const [path, { original }] of marks) {
        quietly(() => fs.lutimesSync(fsPath(job.path, path), new Date(), original / 1000));
      }
    },
  };
}
