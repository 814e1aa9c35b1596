/** Stores the files of a worktree, and replaces them and HEAD in one step. journal.ts covers a kill. */
import { join } from "node:path";
import { AgentqError } from "../../../../errors.ts";
import { mergeBases } from "../../../../git/history/history.ts";
import { type IndexFile, lockIndex, readIndex } from "../../../../git/index/index-file.ts";
import { expandTree } from "../../../../git/index/tree-leaves.ts";
import { writeTree } from "../../../../git/index/write-tree.ts";
import { replaceFiles } from "../../../../git/merge-state/replace-files.ts";
import { serializeCommit, treeOf } from "../../../../git/objects/commit.ts";
import { sparseMatcher } from "../../../../git/paths/sparse.ts";
import { updateRef } from "../../../../git/refs/ref-update.ts";
import { reflogTime } from "../../../../git/refs/reflog.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { headTree } from "../../../../git/worktree/status.ts";
import { randomBytes } from "../../../../platform/hash.ts";
import { collectChanges } from "../changes.ts";
import type { WorkingCopy } from "../state.ts";
import { refuseUndecided, type Undecided } from "../undecided.ts";
import { finishSwitch, type SwitchJournal, writeSwitchJournal } from "./journal.ts";
import { readNotes } from "./notes.ts";

/** The worktree at one moment. Ignored files and likely accidents, such as a new `.env`, are not part of it. */
export interface StoredFiles {
  readonly head: Oid | null;
  /** The tree of HEAD with the uncommitted changes. */
  readonly files: Oid;
  readonly index: IndexFile;
  readonly undecided: Undecided;
  readonly warnings: readonly string[];
}

/** Changes nothing but the object store. @throws `filter-unavailable`, `object-missing` */
export function storeFiles(
  repository: Repository,
  copy: WorkingCopy,
  { dropsStaging = false } = {},
): StoredFiles {
  const { gitDir, objects } = repository;
  const head = repository.head().oid;
  const index = readIndex(join(gitDir, "index"), objects);
  const base = expandTree(objects, headTree(repository), { known: index });
  const options = { index, committed: base.leaves, cautious: true, discards: true, dropsStaging };
  return objects.batch(() => {
    const { entries, warnings, undecided } = collectChanges(repository, copy, options);
    const files = writeTree(objects, entries, base).oid!;
    return { head, files, index: { ...index, entries }, warnings, undecided };
  });
}

/** Stores a commit that only keeps work, and so needs neither an identity nor a signature. */
export function backupCommit(
  { objects }: Repository,
  tree: Oid,
  parents: readonly Oid[],
  message = "Uncommitted work\n",
): Oid {
  const author = `agentq <agentq@localhost> ${reflogTime()}`;
  const content = serializeCommit({ tree, parents, author, committer: author, message });
  return objects.write("commit", content);
}

export interface Switch extends Partial<Pick<SwitchJournal, "keep" | "release" | "notes">> {
  readonly head: Oid;
  /** The ref for HEAD to point to, which is moved to `head`. Null detaches HEAD. Default: the current one. */
  readonly local?: string | null;
  /** The tree to check out. Its differences from `head` are left uncommitted. */
  readonly files?: Oid;
  /** How the reflog names the destination. */
  readonly label: string;
  /** The old work is dropped. A commit after a reset may be taken for a new version of it. */
  readonly isReset?: boolean;
}

/**
 * Also ends a merge in progress. A file that `from` does not describe is never overwritten.
 * @throws `object-missing`, `work-tree-dirty`, `ref-moved`, `filter-unavailable` and `index-locked` with nothing changed
 */
export async function switchWorktree(
  repository: Repository,
  from: StoredFiles,
  { head, keep, release, label, ...wanted }: Switch,
): Promise<void> {
  const { gitDir, objects, refs } = repository;
  const {
    local = repository.head().branch,
    files = treeOf(objects, head),
    notes = readNotes(repository),
  } = wanted;
  const journal: SwitchJournal = {
    nonce: randomBytes(8).toString("hex"),
    from: { head: from.head, files: from.files },
    to: { head, local, files },
    message: `${wanted.isReset ? "reset" : "switch"}: moving to ${label}`,
    notes,
    keep: keep && refs.get(keep.ref) !== keep.commit ? keep : undefined,
    release,
  };
  const lock = lockIndex(join(gitDir, "index"), repository);
  try {
    if (repository.head().oid !== from.head) {
      throw new AgentqError("ref-moved", "Another command has moved HEAD meanwhile.");
    }
    refuseUndecided(repository, from.undecided);
    const { leaves } = expandTree(objects, files);
    const entries = await replaceFiles(repository, repository.workTree!, {
      current: from.index,
      wanted: leaves,
      sparse: sparseMatcher(repository),
      fork() {
        const [fork] = from.head === null ? [] : mergeBases(objects, from.head, head);
        if (fork === undefined) return undefined;
        return expandTree(objects, treeOf(objects, fork)).leaves;
      },
      nonce: journal.nonce,
      beforeWriting() {
        writeSwitchJournal(repository, journal);
        if (journal.keep) updateRef(repository, { ref: keep!.ref, old: null, new: keep!.commit });
      },
    });
    const written = { ...journal, unignored: [] };
    writeSwitchJournal(repository, written);
    finishSwitch(repository, lock, written, entries);
  } finally {
    lock.release();
  }
}
