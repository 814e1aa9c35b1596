/** Lists the worktrees in which people and agents work. */
import fs from "node:fs";
import { dirname, join, resolve } from "node:path";
import { readMark } from "../worktree/worktree-admin.ts";
import type { Repository } from "./repository.ts";
import { readText } from "../files.ts";

/** The git directories of the existing worktrees, without those that agentq keeps for checks. */
export function userWorktrees({ commonDir, config }: Repository): string[] {
  const admin = join(commonDir, "worktrees");
  const linked = (fs.existsSync(admin) ? fs.readdirSync(admin) : []).map((id) => join(admin, id))
    .filter((gitDir) => readMark(gitDir) === null && hasDirectory(gitDir));
  return config.getBoolean("core.bare") ? linked : [commonDir, ...linked];
}

function hasDirectory(gitDir: string): boolean {
  // The file is missing while the worktree is being created or pruned.
  const link = readText(join(gitDir, "gitdir"));
  return link !== null && fs.existsSync(dirname(resolve(gitDir, link.trim())));
}
