/** Recognizes an ordinary clone in which `core.bare` was set by accident, as by a test that runs `git init` in a hook. */
import { basename, dirname, join } from "node:path";
import { shellWord } from "../../advice/shell-word.ts";
import { AgentqError } from "../../errors.ts";
import { readSparseIndex } from "../index/index-file.ts";
import { openWorkTree } from "../worktree/work-tree.ts";
import type { Repository } from "./repository.ts";

/** Whether the main worktree is configured as bare, although files of its index are checked out. */
export function isMarkedBare({ commonDir, config, objects }: Repository): boolean {
  if (basename(commonDir) !== ".git" || !config.getBoolean("core.bare")) return false;
  const files = openWorkTree(dirname(commonDir));
  return readSparseIndex(join(commonDir, "index"), objects.format).entries
    .some(({ path }) => files.glance(path)?.isFile());
}

/** Null for a work tree that can be read, and for a repository that really is bare. */
export function markedBareError(repository: Repository): AgentqError | null {
  if (repository.workTree !== null || !isMarkedBare(repository)) return null;
  const path = dirname(repository.commonDir);
  const scope = repository.config.getBoolean("extensions.worktreeConfig") ? " --worktree" : "";
  return new AgentqError(
    "not-a-repository",
    `${path} has checked-out files, but core.bare is set, which hides their edits.`,
    { hint: `Run git -C ${shellWord(path)} config${scope} core.bare false`, details: { path } },
  );
}

/** @throws `not-a-repository` */
export function refuseMarkedBare(repository: Repository): void {
  const error = markedBareError(repository);
  if (error) throw error;
}
