/**
 * Commits the working copy, like `git add -A && git commit`.
 *
 *   lock the index ─▶ store blobs ─▶ hooks ─▶ store trees and commit ─▶ index ─▶ HEAD ─▶ end the merge, if any
 *
 * No content of the work tree is written. After a kill before HEAD has moved, the same command starts again from the files.
 */
import fs from "node:fs";
import { join } from "node:path";
import { spell } from "../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { isAncestor } from "../../../git/history/history.ts";
import { lockIndex, readIndex } from "../../../git/index/index-file.ts";
import type { IndexEntry } from "../../../git/index/index-format.ts";
import { expandTree } from "../../../git/index/tree-leaves.ts";
import { changedLeaves, writeTree } from "../../../git/index/write-tree.ts";
import { clearMergeState, readMergeMessage } from "../../../git/merge-state/merge-state.ts";
import { commitMessage, readCommit, serializeCommit } from "../../../git/objects/commit.ts";
import { shortOid } from "../../../git/objects/oid.ts";
import { isRefName } from "../../../git/refs/ref-name.ts";
import { updateRef } from "../../../git/refs/ref-update.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { pruneUnignored } from "../../../git/worktree/unignored.ts";
import { precomposed } from "../../../git/worktree/spelling.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import { collectChanges } from "./changes.ts";
import { withHookChanges } from "./hook-changes.ts";
import { commitHooks, type Draft, type HookOptions } from "./hooks.ts";
import { identityLine, signIfConfigured, withoutDate } from "./identity.ts";
import { noteLeftOut } from "./left-out.ts";
import { noteLeftovers } from "./leftovers.ts";
import { refuseConflictMarkers, refuseUntouchedConflicts } from "./markers.ts";
import { combine, pathInClone, refuseUnknownPaths, selector } from "./named-paths.ts";
import { forgetDeletedOutputs, trackOutput } from "./output-records.ts";
import { finishRebuild } from "./rebuild/conflict.ts";
import type { CommitDocument } from "./schemas.ts";
import { describeChange, openWorkingCopy, refuseGitOperation, refuseReadOnly } from "./state.ts";
import { refuseUndecided } from "./undecided.ts";
import { lastNamedBranch } from "./last-seen-default.ts";

export interface CommitOptions extends HookOptions {
  /** May be left out when amending or when concluding a merge. */
  readonly message?: string | undefined;
  /** Replace the last commit. Its author is kept. A commit that has landed cannot be amended. */
  readonly amend?: boolean | undefined;
  /** The remote on which commits land. Default: `origin`. */
  readonly remote?: string | undefined;
  /** The branch on which commits land. Default: the remote's default branch. */
  readonly branch?: string | null | undefined;
  /** Commit only these files and directories. A relative path starts at the top of the clone. */
  readonly paths?: readonly string[] | undefined;
  /** Skip the commit hooks. */
  readonly noVerify?: boolean | undefined;
  /** For a commit that is published at once: leave out likely accidents, ask about leftovers, and refuse conflicts that nobody has touched. */
  readonly cautious?: boolean | undefined;
  /** The ids of findings that are committed although they look like accidents. */
  readonly accepts?: readonly string[] | undefined;
  /** During a merge, read only these paths (byte strings) from the work tree. They must include every conflict. */
  readonly resolved?: ((path: string) => boolean) | undefined;
  /** Receives the warnings if there is nothing to commit, and so no document. */
  readonly onWarning?: ((text: string) => void) | undefined;
}

/**
 * Commits all changes, new files included, or only `options.paths`. Concludes a merge in progress.
 * @throws `nothing-to-commit`, `identity-unknown`, `conflict-markers`, `hook-failed`, `filter-unavailable`,
 *   `conflict-unresolved`, `path-not-found`, `operation-in-progress`, `index-locked`, `work-tree-dirty`, `usage`
 */
export async function commit(
  repository: Repository,
  options: CommitOptions = {},
): Promise<CommitDocument> {
  const { gitDir, config, objects } = repository;
  const { amend = false, paths = [], cautious } = options;
  const copy = openWorkingCopy(repository);
  const { workTree, merging, warnings } = copy;
  refuseGitOperation(repository);
  refuseReadOnly(repository);
  await finishRebuild(repository, options.signal);
  if (merging.length > 0 && (amend || paths.length > 0)) {
    const what = amend ? "amend a commit" : "commit single paths";
    throw new AgentqError("operation-in-progress", `Cannot ${what} while a merge is in progress.`, {
      hint: `Conclude the merge with ${spell("commit")}, or abandon it with ${
        spell("sync", { abort: true })
      }.`,
    });
  }
  const files = openWorkTree(workTree);
  const named = paths.map((path) => precomposed(files, config, pathInClone(workTree, path)));
  const selects = named.length === 0 ? undefined : selector(named);
  const hooks = options.noVerify ? null : commitHooks(repository, options);
  const lock = lockIndex(join(gitDir, "index"), repository);
  try {
    const { oid: head, branch } = repository.head();
    const last = head === null ? null : readCommit(objects, head);
    if (amend && (head === null || repository.shallow.has(head))) {
      throw new AgentqError("usage", "There is no commit of your own to amend.", {
        hint: `Run ${spell("commit")} without --amend.`,
      });
    }
    if (amend) refuseLanded(repository, head!, options);
    const message = cleanMessage(
      options.message ??
        (amend ? commitMessage(last!) : merging.length > 0 ? readMergeMessage(gitDir, config) : ""),
    );
    const parents = amend ? [...last!.parents] : [...head === null ? [] : [head], ...merging];
    const index = readIndex(join(gitDir, "index"), objects);
    const base = expandTree(objects, last?.tree ?? objects.format.emptyTree, { known: index });
    let staged: readonly IndexEntry[] = [];

    const reading = { index, committed: base.leaves, named, cautious, accepts: options.accepts };
    const isRead = selects ?? options.resolved;

    const untrackedAmong = (entries: readonly IndexEntry[]): IndexEntry[] =>
      changedLeaves(index.entries, entries).flatMap(({ before, after }) => before ? [] : after!);

    /** Null if there is nothing to commit. */
    const stage = (): Draft | null => {
      const result = collectChanges(repository, copy, { ...reading, selects: isRead });
      staged = result.entries;
      const leftovers = cautious ? noteLeftovers(gitDir, files, untrackedAmong(staged)) : [];
      refuseUndecided(repository, { ...result.undecided, leftovers });
      pruneUnignored(gitDir, files, index.entries);
      noteLeftOut(gitDir, result.leftOut);
      for (const { path, isCurrent } of result.outputs) {
        if (isCurrent) trackOutput(gitDir, workTree, path);
      }
      forgetDeletedOutputs(gitDir, files);
      warnings.push(...result.warnings);
      refuseUnknownPaths(named, [staged, base.leaves, index.entries]);
      const entries = selects ? combine(base.leaves, staged, selects) : staged;
      if (merging.length > 0) {
        refuseConflictMarkers(repository, parents, entries);
        if (cautious) refuseUntouchedConflicts(repository, merging[0]!, index.entries, entries);
      } else if (!amend && changedLeaves(base.leaves, entries).length === 0) return null;
      return { entries, message };
    };
    const store = (draft: Draft | null) => {
      if (draft === null) return null;
      const committer = identityLine(config, "committer");
      const author = amend ? last!.author : identityLine(config, "author");
      const message = cleanMessage(draft.message);
      const cacheTree = writeTree(objects, draft.entries, base);
      const content = serializeCommit({
        tree: cacheTree.oid!,
        parents,
        author,
        committer,
        message,
      });
      return { ...draft, message, cacheTree, committer, oid: objects.write("commit", content) };
    };
    const source = options.message !== undefined
      ? ["message"]
      : amend
      ? ["commit", "HEAD"]
      : ["merge"];
    /** The files that have changed since `stage`. For those that it did not read, only their times can tell. */
    const changedSince = (startedMs: number): string[] => {
      const current = openWorkTree(workTree);
      const { entries } = collectChanges(repository, copy, {
        ...reading,
        selects: isRead &&
          ((path) => isRead(path) || (current.glance(path)?.ctimeMs ?? 0) >= startedMs),
        onBlob: () => {},
      });
      return changedLeaves(staged, entries).map(({ path }) => path);
    };
    const checked = async (draft: Draft | null) => {
      const startedMs = fs.lstatSync(join(gitDir, "index.lock")).ctimeMs;
      try {
        return draft && await hooks!.before(draft, source);
      } catch (error) {
        if (!isAgentqError(error, "hook-failed")) throw error;
        throw withHookChanges(error, changedSince(startedMs), selects);
      }
    };
    // Without hooks all objects go into one batch, which saves syncs. Hooks need the blobs on disk.
    const draft = hooks?.hasChecks ? await checked(objects.batch(stage)) : undefined;
    const made = objects.batch(() => store(draft === undefined ? stage() : draft));
    options.signal?.throwIfAborted();

    if (made === null) {
      // A staged change that was reverted in its file would otherwise keep the clone dirty.
      if (changedLeaves(index.entries, staged).length > 0) {
        lock.commit({ entries: staged, cacheTree: selects ? null : base.cacheTree }, {
          sync: true,
        });
      }
      for (const warning of warnings) options.onWarning?.(warning);
      const where = selects ? "the named paths have" : "the working copy has";
      throw new AgentqError("nothing-to-commit", `Nothing to commit: ${where} no changes.`);
    }
    const oid = await signIfConfigured(repository, made.oid, options.signal);
    const entries = selects ? combine(staged, made.entries, selects) : made.entries;
    const isWhole = !selects ||
      changedLeaves(entries, made.entries).length === 0 && !entries.some((one) => one.intentToAdd);
    lock.commit({ entries, cacheTree: isWhole ? made.cacheTree : null }, { sync: true });
    const subject = made.message.slice(0, made.message.indexOf("\n"));
    const kind = amend ? " (amend)" : merging.length > 0 ? " (merge)" : head ? "" : " (initial)";
    updateRef(repository, {
      ref: "HEAD",
      old: head,
      new: oid,
      message: `commit${kind}: ${subject}`,
      identity: withoutDate(made.committer),
    });
    if (merging.length > 0) clearMergeState(repository);
    const final = await finishRebuild(repository, options.signal) ?? oid;
    await hooks?.after(final, amend ? head : null);
    return {
      schema: "agentq.commit/1",
      commit: final,
      tree: made.cacheTree.oid!,
      parents: [...objects.commitInfo(final).parents],
      branch: branch?.replace(/^refs\/heads\//, "") ?? null,
      subject,
      amended: amend ? head : null,
      files: changedLeaves(base.leaves, made.entries).map(describeChange),
      warnings,
    };
  } finally {
    lock.release();
  }
}

/** Where this clone last saw the branch. */
export function seenBranchTip(
  repository: Repository,
  { remote = "origin", branch }: CommitOptions,
): Oid | null {
  const { objects, refs } = repository;
  const current = repository.head().branch;
  // A clone of an empty repository has no origin/HEAD.
  const named = branch || lastNamedBranch(repository, remote);
  const names = named ? [named] : ["HEAD", current?.replace(/^refs\/heads\//, "") ?? "HEAD"];
  const tip = names.map((name) => `refs/remotes/${remote}/${name}`).filter((ref) => isRefName(ref))
    .map((ref) => refs.get(ref)).find((oid) => oid !== null);
  return tip && objects.has(tip) ? tip : null;
}

/** Landing an amended commit merges it with the original, so whatever the amend removed would stay. @throws `usage` */
function refuseLanded(repository: Repository, head: Oid, options: CommitOptions): void {
  const tip = seenBranchTip(repository, options);
  if (tip === null || !isAncestor(repository.objects, head, tip)) return;
  throw new AgentqError("usage", `Cannot amend ${shortOid(head)}: it has already landed.`, {
    hint: `Make a new commit instead: ${spell("commit", { message: "MSG" })}`,
  });
}

/** Strips trailing whitespace and surplus empty lines, as `git commit -m` does. @throws `usage` */
function cleanMessage(text: string): string {
  const lines = text.split("\n").map((line) => line.trimEnd());
  const message = `${lines.join("\n").replace(/\n{3,}/g, "\n\n").replace(/^\n+/, "").trimEnd()}\n`;
  if (message !== "\n" && !message.includes("\0")) return message;
  const problem = message === "\n" ? "is empty" : "contains a NUL character";
  throw new AgentqError("usage", `The commit message ${problem}.`, {
    hint: `Describe the change: ${spell("commit", { message: "Fix the parser" })}`,
  });
}
