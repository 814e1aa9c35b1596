/** Finds and opens a clone's worktrees. */
import fs from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { AgentqError } from "../../../errors.ts";
import { readSparseIndex } from "../../../git/index/index-file.ts";
import { isMarkedBare, refuseMarkedBare } from "../../../git/repository/marked-bare.ts";
import { openRepository, type Repository } from "../../../git/repository/repository.ts";
import { userWorktrees } from "../../../git/repository/user-worktrees.ts";
import type { Edits } from "../../../git/worktree/edits.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import { readMoves } from "../../integrate/provenance/moves.ts";

export interface Worktree {
  /** Git's name for it. Null for the main worktree. */
  readonly name: string | null;
  readonly path: string;
  readonly gitDir: string;
}

/** The main worktree, then the linked ones by name. */
export function listWorktrees(clone: Repository): Worktree[] {
  const hidden = isMarkedBare(clone) ? [clone.commonDir] : [];
  return [...hidden, ...userWorktrees(clone)].sort().map((gitDir) => {
    if (gitDir === clone.commonDir) {
      // A submodule's git directory is not inside its checkout.
      const recorded = resolve(gitDir, clone.config.get("core.worktree") ?? "..");
      return { name: null, path: gitDir === clone.gitDir && clone.workTree || recorded, gitDir };
    }
    const link = fs.readFileSync(join(gitDir, "gitdir"), "utf8").trim();
    return { name: basename(gitDir), path: dirname(resolve(gitDir, link)), gitDir };
  });
}

/** @throws `not-a-repository` if the directory no longer belongs to that worktree */
export function openWorktree({ path, gitDir }: Worktree): Repository {
  const repository = openRepository(path);
  refuseMarkedBare(repository);
  if (fs.realpathSync(repository.gitDir) === fs.realpathSync(gitDir)) return repository;
  throw new AgentqError("not-a-repository", `${path} does not belong to ${gitDir}`);
}

/** When HEAD or one of the edited files last changed, in milliseconds since 1970. */
export function lastChange(
  { path, gitDir }: Worktree,
  { paths }: Edits,
  repository?: Repository,
): number {
  // With reftable, HEAD and its log share their files with other refs.
  const moved = repository?.refStorage === "reftable" ? readMoves(repository)[0]?.seconds ?? 0 : 0;
  const files = openWorkTree(path);
  const stats = [
    ...["HEAD", "logs/HEAD"].map((name) =>
      fs.statSync(join(gitDir, name), { throwIfNoEntry: false })
    ),
    ...paths.map((edited) => files.lstat(edited)),
  ];
  return Math.floor(
    stats.reduce((newest, stat) => Math.max(newest, Number(stat?.mtimeMs ?? 0)), 1000 * moved),
  );
}

/** Whether it has a file whose edits git is told to overlook, and would delete with the worktree. */
export function hasUnwatchedFiles({ path, gitDir }: Worktree, { objects }: Repository): boolean {
  const files = openWorkTree(path);
  return readSparseIndex(join(gitDir, "index"), objects.format).entries.some((entry) =>
    (entry.assumeValid || entry.skipWorktree) && files.glance(entry.path)?.isFile()
  );
}

export const isLocked = ({ gitDir }: Worktree): boolean => fs.existsSync(join(gitDir, "locked"));
