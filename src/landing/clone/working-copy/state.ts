/** What the working copy commands need to know about a clone before they start. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { AgentqError } from "../../../errors.ts";
import type { LeafChange } from "../../../git/index/write-tree.ts";
import { recoverMerge } from "../../../git/merge-state/in-progress-journal.ts";
import { clearMergeState, readMergeHeads } from "../../../git/merge-state/merge-state.ts";
import { operationInProgress } from "../../../git/merge-state/operation.ts";
import { listPaths } from "../../../git/paths/path-quote.ts";
import { refuseMarkedBare } from "../../../git/repository/marked-bare.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { pathText } from "../../../merge/state.ts";
import { isReadOnly } from "../../../platform/fs/read-only.ts";
import { recoverSwitch } from "./switch/journal.ts";

export interface WorkingCopy {
  readonly workTree: string;
  /** The commits being merged into HEAD; none when no merge is in progress. */
  readonly merging: readonly Oid[];
  readonly warnings: string[];
}

/**
 * Finishes or undoes what a killed command left half done.
 * @throws `not-a-repository` for a bare repository, `index-locked`
 */
export function openWorkingCopy(repository: Repository): WorkingCopy {
  const { workTree, gitDir, objects } = repository;
  if (workTree === null) {
    refuseMarkedBare(repository);
    throw new AgentqError("not-a-repository", `${gitDir} is a bare repository: it has no files.`, {
      hint: "Make a working copy with agentq clone.",
    });
  }
  const paths = [...recoverSwitch(repository), ...recoverMerge(repository).paths];
  const warnings = paths.length === 0 ? [] : [
    `an interrupted merge was undone, except in files that you have edited since: ${
      listPaths(paths)
    }`,
  ];
  const merging = readMergeHeads(gitDir);
  const head = merging.length > 0 ? repository.head().oid : null;
  if (head !== null && merging.every((oid) => objects.commitInfo(head).parents.includes(oid))) {
    clearMergeState(repository);
    return { workTree, merging: [], warnings };
  }
  return { workTree, merging, warnings };
}

/** @throws `operation-in-progress` during a rebase, a cherry-pick or the like, which only git can continue */
export function refuseGitOperation(repository: Repository): void {
  const running = operationInProgress(repository);
  if (running === null || running.operation === "merge") return;
  throw new AgentqError("operation-in-progress", `A${running.named.slice(1)} is in progress.`, {
    hint: `Finish it with git, or run ${running.abort}.`,
  });
}

/** @throws `io-error` if the git directory may not be written, as in some sandboxes */
export function refuseReadOnly({ gitDir }: Repository): void {
  if (!isReadOnly(gitDir)) return;
  throw new AgentqError("io-error", `${gitDir} is read-only here.`, {
    hint:
      "Use agentq's MCP tools, or ask the user to run this command or to allow writes to that directory.",
    details: { path: gitDir },
  });
}

/** True if jj (Jujutsu) shares this working copy. jj does not understand a git merge in progress. */
export function isManagedByJj({ workTree }: Pick<Repository, "workTree">): boolean {
  return workTree !== null && existsSync(join(workTree, ".jj", "repo"));
}

/** A changed file as the documents list it. */
export function describeChange(
  { path, before, after }: LeafChange,
): { path: string; status: "added" | "modified" | "deleted" } {
  return { path: pathText(path), status: !before ? "added" : !after ? "deleted" : "modified" };
}
