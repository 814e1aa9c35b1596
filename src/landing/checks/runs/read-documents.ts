/**
 * Finds the documents that the commands of a trial read, by their access times. It can miss a read, so it only leads to advice.
 * A mark is an old access time and a new modification time. Without the latter, a warm build would not read the file again.
 */
import fs from "node:fs";
import { statData } from "../../../git/index/file-stat.ts";
import { readSparseIndex } from "../../../git/index/index-file.ts";
import { serializeIndex } from "../../../git/index/index-write.ts";
import { formatOf } from "../../../git/objects/object-format.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import { fsPath } from "../../../platform/fs/path-bytes.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import { fileOfCheck } from "../checkouts/check-repository.ts";
import { recordsReads, setMark, wasRead } from "./access-times.ts";
import type { Job } from "./job.ts";
import { quietly } from "../../../platform/quietly.ts";
import type { Redact } from "./output.ts";
import type { Check, Reads } from "./types.ts";

export const DOCUMENT_ENDINGS: readonly string[] = [".md", ".mdx", ".rst", ".adoc"];

export interface ReadWatch {
  readonly reads: readonly Reads[];
  /** Call it before each check, or before those that run together. Each of those is then credited with its neighbours' reads too. */
  begin(): void;
  /** Call it after each check. */
  record(check: Check): void;
  /** Restores the modification times, so that the builds of later runs are not misled. */
  unmark(): void;
}

export function watchReads(job: Job, hide: Redact): ReadWatch {
  const [head, index] = [fileOfCheck(job.gitDir, "HEAD"), fileOfCheck(job.gitDir, "index")];
  const reads: Reads[] = [];
  /** The modification times of each document, before and with its mark. */
  const marks = new Map<string, { originalMs: number; markedMs: number }>();
  // A generated document that looked new would keep make from generating it.
  const generated = (job.regenerate ?? []).map(({ paths }) => pathMatcher(paths));
  const isDocument = (path: string): boolean =>
    DOCUMENT_ENDINGS.some((ending) => path.endsWith(ending)) && !generated.some((is) => is(path));

  /** Also updates the check's index, because `git diff-index` takes a new time for a change. */
  function mark(selects: (path: string) => boolean): void {
    const [files, format] = [openWorkTree(job.path), formatOf(job.tree)];
    const { entries, cacheTree, timestamp } = readSparseIndex(index, format);
    const updated = entries.map((entry) => {
      const before = selects(entry.path) && files.glance(entry.path);
      if (!before) return entry;
      setMark(fsPath(job.path, entry.path));
      const stat = statData(files.lstat(entry.path)!);
      const originalMs = marks.get(entry.path)?.originalMs ?? before.mtimeMs;
      marks.set(entry.path, { originalMs, markedMs: stat.mtimeSec * 1e3 + stat.mtimeNsec / 1e6 });
      return { ...entry, stat };
    });
    fs.writeFileSync(index, serializeIndex({ entries: updated, cacheTree }, format));
    // Git compares the content of files that are newer than the index, so it still sees real changes.
    fs.utimesSync(index, timestamp!.sec, timestamp!.sec);
  }

  /** Also forgets the documents that the command has rewritten or deleted. */
  function record({ position, command }: Check): void {
    const files = openWorkTree(job.path);
    const found = { read: new Set<string>(), unread: new Set<string>() };
    for (const [path, { markedMs }] of marks) {
      const stat = files.glance(path);
      if (stat === null || Math.abs(stat.mtimeMs - markedMs) > 1e-3) marks.delete(path);
      else found[wasRead(stat) ? "read" : "unread"].add(path);
    }
    const usedGit = wasRead(fs.lstatSync(head));
    reads.push({ position: position!, command: hide(command), usedGit, ...found });
  }

  function prepare(): void {
    const lastRead = reads.at(-1)?.read;
    if (lastRead === undefined) mark(isDocument);
    else if (lastRead.size > 0) mark((path) => lastRead.has(path));
    setMark(head);
  }

  // The checkout and its git directory may be on different file systems. A sandbox may mount either read-only.
  let isWatching = job.checks.every(({ sandbox }) => sandbox.length === 0) &&
    [head, `${job.path}/.git`].every(recordsReads);
  return {
    reads,
    begin: () => void (isWatching &&= quietly(prepare)),
    record: (check) => void (isWatching &&= quietly(() => record(check))),
    unmark() {
      for (const [path, { originalMs }] of marks) {
        quietly(() => fs.lutimesSync(fsPath(job.path, path), new Date(), originalMs / 1000));
      }
    },
  };
}
