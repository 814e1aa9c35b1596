/**
 * Makes a switch of the worktree all or nothing.
 *
 *   journal ─▶ refs that keep the old work ─▶ files ─▶ journal (written) ─▶ index, HEAD, notes ─▶ no journal
 *   └─────── the next command undoes it ────────────┘  └────────── the next command finishes it ───────────┘
 */
import { join } from "node:path";
import * as z from "zod/mini";
import { lockIndex, readIndex } from "../../../../git/index/index-file.ts";
import { compareEntries, type IndexEntry } from "../../../../git/index/index-format.ts";
import { expandTree, type TreeLeaf } from "../../../../git/index/tree-leaves.ts";
import { undoChanges } from "../../../../git/merge-state/in-progress-apply.ts";
import { makeWriters } from "../../../../git/merge-state/in-progress-journal.ts";
import { planMerge } from "../../../../git/merge-state/in-progress-plan.ts";
import { headEntries } from "../../../../git/merge-state/in-progress-staged.ts";
import { clearMergeState, writeRootRef } from "../../../../git/merge-state/merge-state.ts";
import { treeOf } from "../../../../git/objects/commit.ts";
import { sparseMatcher } from "../../../../git/paths/sparse.ts";
import { setSymbolicRef, updateRef } from "../../../../git/refs/ref-update.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import { untrackedPaths } from "../../../../git/worktree/untracked.ts";
import { openWorkTree } from "../../../../git/worktree/work-tree.ts";
import { replaceFileDurable } from "../../../../platform/fs/durable.ts";
import { removeFile } from "../../../../platform/fs/remove-file.ts";
import { oid } from "../../../queue/chain/message-schemas.ts";
import { notesSchema, readJson, switchJournalPath, writeNotes } from "./notes.ts";

const journalSchema = z.object({
  nonce: z.string().check(z.regex(/^[0-9a-f]{16}$/)),
  /** `files` is a tree, with the uncommitted changes. */
  from: z.object({ head: z.nullable(oid), files: oid }),
  to: z.object({ head: oid, local: z.nullable(z.string()), files: oid }),
  /** For the reflog. */
  message: z.string(),
  notes: notesSchema,
  /** A new ref for the old work. It is removed if the switch is undone. */
  keep: z.optional(z.object({ ref: z.string(), commit: oid })),
  /** The ref of the work that comes back. It is removed at the end. */
  release: z.optional(z.object({ ref: z.string(), commit: oid })),
  /** Set once all files are written. Its content is not read. */
  unignored: z.optional(z.array(z.string())),
});
export type SwitchJournal = z.infer<typeof journalSchema>;

type IndexLock = ReturnType<typeof lockIndex>;

export function writeSwitchJournal(repository: Repository, journal: SwitchJournal): void {
  replaceFileDurable(switchJournalPath(repository), JSON.stringify(journal), { mode: 0o644 });
}

/** The steps after the files are written. They can be repeated. @param known entries whose file times are still valid */
export function finishSwitch(
  repository: Repository,
  lock: IndexLock,
  { from, to, message, notes, release }: SwitchJournal,
  known: readonly IndexEntry[],
): void {
  const { objects, refs } = repository;
  const head = expandTree(objects, treeOf(objects, to.head));
  const forced = to.files === head.cacheTree.oid ? [] : ignoredWork(repository, head.leaves, to);
  const entries = entriesOf(repository, known, [...head.leaves, ...forced]).sort(compareEntries);
  lock.commit({ entries, cacheTree: forced.length === 0 ? head.cacheTree : null }, { sync: true });
  clearMergeState(repository);
  writeRootRef(repository, "ORIG_HEAD", from.head);
  const isSameRef = repository.head().branch === to.local;
  updateRef(repository, { ref: "HEAD", new: to.head, message, noDeref: !isSameRef });
  if (!isSameRef && to.local !== null) {
    if (refs.get(to.local) !== to.head) {
      updateRef(repository, { ref: to.local, new: to.head, message });
    }
    setSymbolicRef(repository, "HEAD", to.local);
  }
  writeNotes(repository, notes);
  removeRef(repository, release);
  removeFile(switchJournalPath(repository));
}

/** The new files of uncommitted work that an ignore rule covers. Only the index keeps them in the next commit. */
function ignoredWork(
  repository: Repository,
  committed: readonly TreeLeaf[],
  { files }: SwitchJournal["to"],
): TreeLeaf[] {
  const visible = new Set([
    ...committed.map(({ path }) => path),
    ...untrackedPaths(repository, openWorkTree(repository.workTree!), committed),
  ]);
  return expandTree(repository.objects, files).leaves.filter(({ path }) => !visible.has(path));
}

function entriesOf(
  repository: Repository,
  known: readonly IndexEntry[],
  leaves: readonly TreeLeaf[],
): IndexEntry[] {
  const belongs = sparseMatcher(repository);
  const files = openWorkTree(repository.workTree!);
  return headEntries(known, leaves).map((entry) =>
    belongs?.(entry.path) === false && files.lstat(entry.path) === null
      ? { ...entry, skipWorktree: true }
      : entry
  );
}

/** Another worktree may have used the name since. */
function removeRef(repository: Repository, held: SwitchJournal["keep"]): void {
  if (held === undefined || repository.refs.get(held.ref) !== held.commit) return;
  updateRef(repository, { ref: held.ref, old: held.commit, new: null });
}

/**
 * Undoes or finishes the switch of a killed process.
 * @returns the files that could not be restored, because they have been edited since
 * @throws `index-locked`, `io-error`
 */
export function recoverSwitch(repository: Repository): string[] {
  const { gitDir, workTree, objects } = repository;
  if (workTree === null || readJson(switchJournalPath(repository), journalSchema) === null) {
    return [];
  }
  const lock = lockIndex(join(gitDir, "index"), repository);
  try {
    // Its writer may have been alive, and have finished by now.
    const journal = readJson(switchJournalPath(repository), journalSchema);
    if (journal === null) return [];
    const { from, to, nonce, unignored } = journal;
    const head = repository.head().oid;
    const skipped = readIndex(join(gitDir, "index"), objects).entries
      .filter(({ skipWorktree }) => skipWorktree);
    if (unignored !== undefined && (head === from.head || head === to.head)) {
      finishSwitch(repository, lock, journal, skipped);
      return [];
    }
    let edited: string[] = [];
    // If git has moved HEAD since, the files are no longer ours to change, and the ref keeps the old work.
    if (head === from.head) {
      const before = expandTree(objects, from.files).leaves;
      const after = expandTree(objects, to.files).leaves;
      const entries = entriesOf(repository, skipped, before);
      const { changes } = planMerge(entries, after, [], sparseMatcher(repository));
      const writers = makeWriters(repository, workTree, nonce, before, after);
      edited = undoChanges(writers.before, writers.after, changes);
      if (edited.length === 0) removeRef(repository, journal.keep);
    }
    removeFile(switchJournalPath(repository));
    return edited;
  } finally {
    lock.release();
  }
}
