/**
 * The conflict of a rebuild. It is left as an ordinary merge of a placeholder into HEAD, so git and agentq can both
 * conclude or abort it, and the journal of a merge covers a kill. Once the merge is committed, it gets its real parent:
 *
 *   ──X───D───E (HEAD)───M           X is left out, D was rebuilt cleanly, and E has the conflict
 *                       /
 *   ──T───D'───placeholder     ─▶    ──T───D'───E'       E' has the files of M
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isAncestor } from "../../../../git/history/history.ts";
import { writeSynced } from "../../../../git/merge-state/merge-state.ts";
import { operationInProgress } from "../../../../git/merge-state/operation.ts";
import { readCommit, serializeCommit, treeOf } from "../../../../git/objects/commit.ts";
import { storeTree } from "../../../../git/objects/tree-store.ts";
import { updateRef } from "../../../../git/refs/ref-update.ts";
import { reflogTime } from "../../../../git/refs/reflog.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { isOid } from "../../../../git/objects/oid.ts";
import { removeFile } from "../../../../platform/fs/remove-file.ts";
import { headersFor, recordedIn } from "../../../integrate/provenance/headers.ts";
import type { Replay } from "../../../integrate/provenance/replay.ts";
import { signIfConfigured } from "../identity.ts";

/** This file in the git directory names the newest placeholder. It means nothing unless HEAD contains that commit. */
const PLACEHOLDER = "agentq-rebuild";

interface Unfinished {
  readonly head: Oid;
  /** The parent, author, message and sources of the commit that will resolve the conflict. */
  readonly onto: Oid;
  readonly author: string;
  readonly message: string;
  readonly sources: readonly Oid[];
}

/** Writes the conflict into the working copy, and returns warnings. @throws `work-tree-dirty` */
export async function leaveConflict(
  repository: Repository,
  { objects, tree, stages }: Pick<Replay, "objects" | "tree" | "stages">,
  { head, onto, author, message, sources }: Unfinished,
): Promise<string[]> {
  const { withStage } = await import("../../../integrate/provenance/tree-edit.ts");
  const { applyMerge } = await import("../apply-merge.ts");
  const conflict = [
    withStage(objects, treeOf(objects, head), stages, 1),
    withStage(objects, treeOf(objects, head), stages, 2),
    withStage(objects, tree, stages, 3),
  ] as const;
  const committer = `agentq <agentq@localhost> ${reflogTime()}`;
  const content = serializeCommit({
    tree: treeOf(objects, onto),
    parents: [onto],
    author,
    committer,
    headers: headersFor(treeOf(objects, onto), { sources, conflict }),
    message: "Rebuild on the branch\n",
  });
  const placeholder = repository.objects.batch(() => {
    for (const side of conflict) storeTree(repository.objects, objects, side);
    return repository.objects.write("commit", content);
  });
  writeSynced(join(repository.gitDir, PLACEHOLDER), placeholder);
  const merge = { ours: head, theirs: placeholder, tree, stages, clean: false };
  return await applyMerge(repository, merge, { objects, message });
}

function placeholderOf({ gitDir, objects }: Repository): Oid | null {
  const path = join(gitDir, PLACEHOLDER);
  const oid = existsSync(path) ? readFileSync(path, "latin1") : "";
  return isOid(oid) && objects.has(oid) ? oid : null;
}

/** Whether the merge in progress is the conflict of a rebuild. */
export const isRebuilding = (repository: Repository, merging: Oid): boolean =>
  placeholderOf(repository) === merging;

/**
 * Gives a committed resolution its real parent, and moves any later commits along. No file changes.
 * @returns the new HEAD, or null if there was nothing to finish
 */
export async function finishRebuild(
  repository: Repository,
  signal?: AbortSignal,
): Promise<Oid | null> {
  const { objects, gitDir } = repository;
  const placeholder = placeholderOf(repository);
  if (placeholder === null || operationInProgress(repository) !== null) return null;
  const head = repository.head().oid;
  if (head === null || head === placeholder || !isAncestor(objects, placeholder, head)) return null;
  const { newCommits } = await import("../../../integrate/provenance/landed.ts");
  const moved = new Map<Oid, Oid>();
  for (const oid of newCommits(objects, placeholder, head)) {
    const commit = readCommit(objects, oid);
    const isResolution = commit.parents.includes(placeholder);
    if (!isResolution && !commit.parents.some((parent) => moved.has(parent))) continue;
    const { parents, author } = isResolution
      ? readCommit(objects, placeholder)
      : { ...commit, parents: commit.parents.map((parent) => moved.get(parent) ?? parent) };
    const headers = [
      ...commit.headers.filter(({ name }) => name === "encoding"),
      ...headersFor(
        commit.tree,
        isResolution ? recordedIn(objects, placeholder) : { sources: [oid] },
      ),
    ];
    const unsigned = objects.write(
      "commit",
      serializeCommit({ ...commit, parents, author, headers }),
    );
    moved.set(oid, await signIfConfigured(repository, unsigned, signal));
  }
  const finished = moved.get(head)!;
  updateRef(repository, {
    ref: "HEAD",
    old: head,
    new: finished,
    message: "sync: finishing the rebuild",
  });
  removeFile(join(gitDir, PLACEHOLDER));
  return finished;
}
