/** The journal kept while a merge is written to a work tree, and recovery after its writer was killed. */
import fs from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { spell } from "../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../errors.ts";
import { readCommit } from "../objects/commit.ts";
import { withoutAdopted } from "./adopt.ts";
import { type FileWriter, undoChanges, UNFINISHED } from "./in-progress-apply.ts";
import { planMerge } from "./in-progress-plan.ts";
import { headEntries, takenFromMerge, unstaged } from "./in-progress-staged.ts";
import { lockIndex, readIndex } from "../index/index-file.ts";
import { writeMergeState, writeRootRef, writeSynced } from "./merge-state.ts";
import { operationInProgress } from "./operation.ts";
import { quotePath } from "../paths/path-quote.ts";
import { cleanFilter } from "../paths/clean-filter.ts";
import { smudgeFilter } from "../paths/smudge-filter.ts";
import type { Repository } from "../repository/repository.ts";
import { withPresent } from "../index/sparse-index.ts";
import { sparseMatcher } from "../paths/sparse.ts";
import { headTree } from "../worktree/status.ts";
import { expandTree, type TreeLeaf } from "../index/tree-leaves.ts";
import type { ObjectReader, Oid } from "../types.ts";
import { openWorkTree } from "../worktree/work-tree.ts";
import {
  leafFiles,
  repositoryAttributes,
  workTreeSettings,
} from "../worktree/work-tree-settings.ts";
import { removeFile } from "../../platform/fs/remove-file.ts";
import { removeStaleRefLocks } from "../refs/stale-ref-locks.ts";
import { updateRef } from "../refs/ref-update.ts";
import { WHOLE_OID } from "../objects/object-format.ts";
import { readText } from "../files.ts";
import { changedLeaves } from "../index/write-tree.ts";

/** A commit to move HEAD to, with the message and identity for the reflog. */
export type Advance = NonNullable<Journal["advance"]>;
export type Journal = z.infer<ReturnType<typeof journalSchema>>;

/** Built on demand, because there is hardly ever a journal to read. */
function journalSchema() {
  const oid = z.string().check(z.regex(WHOLE_OID));
  return z.object({
    v: z.literal(1),
    nonce: z.string().check(z.regex(/^[0-9a-f]{16}$/)),
    ours: z.nullable(oid),
    theirs: oid,
    tree: oid,
    message: z.string(),
    conflicts: z.array(z.string()),
    adopted: z.optional(z.array(z.string())),
    clean: z.optional(z.boolean()),
    advance: z.optional(
      z.object({ commit: oid, message: z.string(), identity: z.optional(z.string()) }),
    ),
  });
}

const JOURNAL = "agentq-merge";
const KEEP_REFS = "refs/agentq-merging/";

/** Writes the journal; it is on disk when this returns. */
export function writeJournal(repository: Repository, journal: Journal): void {
  writeSynced(join(repository.gitDir, JOURNAL), JSON.stringify(journal));
  setKeepRefs(repository, journal, true);
  ignoreUnfinished(repository);
}

/** Ignores the temporary files, so that `git add -A` does not pick up one that a killed process left. */
function ignoreUnfinished({ commonDir }: Repository): void {
  const path = join(commonDir, "info", "exclude");
  try {
    if (fs.existsSync(path) && fs.readFileSync(path, "latin1").includes(UNFINISHED)) return;
    fs.mkdirSync(join(commonDir, "info"), { recursive: true });
    fs.appendFileSync(path, `\n${UNFINISHED}\n`);
  } catch {
    // This is only a precaution, so the merge continues without it.
  }
}

/** Creates or deletes the refs that stop `git gc` from pruning the objects that recovery needs. */
function setKeepRefs(repository: Repository, journal: Journal, keep: boolean): void {
  const targets = { tree: journal.tree, theirs: journal.advance?.commit ?? journal.theirs };
  try {
    for (const name of ["tree", "theirs"] as const) {
      const ref = `${KEEP_REFS}${journal.nonce}-${name}`;
      updateRef(repository, { ref, new: keep ? targets[name] : null });
    }
  } catch (error) {
    // The refs are only a precaution, so the merge continues without them.
    if (!isAgentqError(error, "ref-locked", "io-error")) throw error;
  }
}

/** Returns one file writer for HEAD's tree (`before`) and one for the merged tree (`after`). */
export function makeWriters(
  repository: Repository,
  workTree: string,
  nonce: string,
  before: readonly TreeLeaf[],
  after: readonly TreeLeaf[],
  objects: ObjectReader = repository.objects,
): { before: FileWriter; after: FileWriter } {
  const common = {
    files: openWorkTree(workTree),
    objects,
    settings: workTreeSettings(repository.config),
    clean: cleanFilter(repository.config, workTree),
    smudge: smudgeFilter(repository.config, workTree),
    nonce,
  };
  const attributes = (leaves: readonly TreeLeaf[]) =>
    repositoryAttributes(repository, leafFiles(objects, leaves));
  return {
    before: { ...common, attributes: attributes(before) },
    after: { ...common, attributes: attributes(after) },
  };
}

/** The last step, after the files and the index are in place: moves HEAD, marks the merge as in progress, or both. */
export function finishMerge(repository: Repository, journal: Journal): void {
  const { ours, advance } = journal;
  if (advance === undefined) {
    return writeMergeState(repository, { ...journal, ours: ours! });
  }
  const { commit, message, identity } = advance;
  if (ours !== null) writeRootRef(repository, "ORIG_HEAD", ours);
  updateRef(repository, {
    ref: "HEAD",
    old: ours,
    new: commit,
    message,
    ...(identity && { identity }),
  });
  if (journal.clean === false) writeMergeState(repository, { ...journal, ours: commit });
}

export function dropJournal(repository: Repository, journal: Journal): void {
  removeStaleRefLocks(repository.commonDir, KEEP_REFS);
  setKeepRefs(repository, journal, false);
  removeFile(join(repository.gitDir, JOURNAL));
}

function readJournal(gitDir: string): Journal | null {
  const text = readText(join(gitDir, JOURNAL));
  if (text === null) return null;
  try {
    return journalSchema().parse(JSON.parse(text));
  } catch {
    return null;
  }
}

function applies(repository: Repository, { ours, tree }: Journal): boolean {
  return repository.head().oid === ours && repository.objects.has(tree);
}

/** Whether {@link recoverMerge} has anything to repair. Changes nothing. */
export function hasHalfWrittenMerge(repository: Repository): boolean {
  const journal = readJournal(repository.gitDir);
  // If MERGE_HEAD exists, the merge was either written completely or started by the user.
  return journal !== null && applies(repository, journal) &&
    operationInProgress(repository) === null;
}

/** @throws `work-tree-dirty` if HEAD is a non-merge commit that includes files of a half-written merge */
export function refuseCommittedHalf(repository: Repository): void {
  const { gitDir, objects } = repository;
  const journal = readJournal(gitDir);
  const head = journal && repository.head().oid;
  if (!journal || !head || !objects.has(journal.tree)) return;
  const commit = (oid: Oid) => readCommit(objects, oid);
  const { tree, parents } = commit(head);
  if (parents.join() !== journal.ours || head === journal.advance?.commit) return;
  const leaves = (oid: Oid) => expandTree(objects, oid).leaves;
  const [path] = takenFromMerge(
    leaves(tree),
    leaves(commit(journal.ours).tree),
    withoutAdopted(leaves(journal.tree), journal.adopted),
  );
  if (path === undefined) return;
  throw new AgentqError(
    "work-tree-dirty",
    `HEAD has files of a merge that a killed submit left half written, such as ${quotePath(path)}`,
    {
      hint:
        "Undo that commit with git reset --soft HEAD^, and submit again. That removes those files and keeps your own changes. " +
        `To submit them on purpose, run ${spell("submit", { candidate: "HEAD" })}.`,
    },
  );
}

/**
 * Repairs a merge that a killed process was writing. Call it before checking whether the work tree is clean. It usually
 * costs only two failed file lookups.
 * @returns `undone` (the files match HEAD again), `finished`, `nothing`, or `mixed` if the user has changed files
 *   since. Changed files are left alone and listed in `paths`.
 * @throws `index-locked`, `io-error`, `object-missing`
 */
export function recoverMerge(
  repository: Repository,
): { outcome: "nothing" | "undone" | "finished" | "mixed"; paths: readonly string[] } {
  const { gitDir, workTree, objects } = repository;
  const journal = readJournal(gitDir);
  if (journal === null) {
    breakDeadLock(repository);
    return { outcome: "nothing", paths: [] };
  }
  const result = (outcome: "nothing" | "undone" | "finished" | "mixed", paths: string[] = []) => {
    dropJournal(repository, journal);
    return { outcome, paths };
  };
  if (workTree === null) return result("nothing");
  // Lock even if there is nothing to repair, because that breaks the killed writer's lock.
  const lock = lockIndex(join(gitDir, "index"), repository);
  try {
    // Its writer may have been alive, and have finished by now.
    if (readJournal(gitDir)?.nonce !== journal.nonce) return { outcome: "nothing", paths: [] };
    if (!applies(repository, journal)) return result("nothing");
    if (operationInProgress(repository) !== null) return result("finished");
    const found = readIndex(join(gitDir, "index"), objects);
    const head = expandTree(objects, headTree(repository));
    const merged = expandTree(objects, journal.tree);
    const isStaged = !sameLeaves(found.entries, head.leaves);
    const unmerged = found.entries.some(({ stage }) => stage > 0);
    if (isStaged && (unmerged || sameLeaves(found.entries, merged.leaves))) {
      finishMerge(repository, journal);
      return result("finished");
    }
    // Unstage the merge's files that `git add -A` picked up. Other staged changes stay.
    const taken = takenFromMerge(found.entries, head.leaves, merged.leaves);
    const restored = unstaged(found.entries, head.leaves, taken);
    if (restored === null) return result("mixed");
    const index = { ...found, entries: headEntries(found.entries, head.leaves) };
    // The journal does not say which files existed outside a sparse checkout, so assume those that exist now. Conflicts
    // are the exception, because they are written even outside it.
    const conflicts = new Set(journal.conflicts);
    const sparse = repository.config.getBoolean("core.sparseCheckout");
    const present = withPresent(index, sparse ? openWorkTree(workTree) : null);
    const entries = present.entries.map((entry, i) =>
      conflicts.has(entry.path) ? index.entries[i]! : entry
    );
    const stages = journal.conflicts.map((path) => ({ path }));
    const plan = planMerge(entries, merged.leaves, stages, sparseMatcher(repository));
    const writers = makeWriters(repository, workTree, journal.nonce, head.leaves, merged.leaves);
    const written = withoutAdopted(plan.changes, journal.adopted);
    const paths = undoChanges(writers.before, writers.after, written);
    if (taken.size > 0) lock.commit({ entries: restored, cacheTree: null }, { sync: true });
    return result(
      paths.length === 0 && sameLeaves(restored, head.leaves) ? "undone" : "mixed",
      paths,
    );
  } finally {
    lock.release();
  }
}

/** A writer that was killed before it wrote its journal leaves only the index lock, which would block git. */
function breakDeadLock(repository: Repository): void {
  const index = join(repository.gitDir, "index");
  // Use lstat, because agentq's lock is a dangling symbolic link.
  if (!fs.lstatSync(`${index}.lock`, { throwIfNoEntry: false })) return;
  try {
    lockIndex(index, repository).release();
  } catch (error) {
    if (!isAgentqError(error, "index-locked", "io-error")) throw error;
  }
}

const sameLeaves = (a: readonly TreeLeaf[], b: readonly TreeLeaf[]): boolean =>
  changedLeaves(a, b).length === 0;
