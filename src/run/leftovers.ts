/** Keeps what earlier jobs have left in a slot from changing the next one. */
import fs from "node:fs";
import { join } from "node:path";
import { readIndex } from "../git/index/index-file.ts";
import type { Repository } from "../git/repository/repository.ts";
import { openWorkTree, withFolders } from "../git/worktree/work-tree.ts";
import { replaceFileDurable, writingTo } from "../platform/fs/durable.ts";

/** A copy of the configuration as the clone was made. */
export const FRESH_CONFIG = "agentq-run.fresh";
const SETTINGS = /^(hooks|info|modules|config\.worktree|rr-cache|AGENTQ_\w+)$/;

/** Restores a fresh clone's configuration, hooks and local rules. */
export function resetSettings(directory: string): void {
  const gitDir = join(directory, ".git");
  writingTo(gitDir, () => {
    replaceFileDurable(join(gitDir, "config"), fs.readFileSync(join(gitDir, FRESH_CONFIG)));
    for (const name of fs.readdirSync(gitDir).filter((name) => SETTINGS.test(name))) {
      fs.rmSync(join(gitDir, name), { recursive: true });
    }
    for (const name of ["hooks", "info"]) fs.mkdirSync(join(gitDir, name));
  });
}

/** Whether the index hides files, as after `git sparse-checkout` or `git update-index`. */
export const hidesFiles = (clone: Repository): boolean =>
  indexOf(clone).some((entry) => entry.skipWorktree || entry.assumeValid);

const indexOf = (clone: Repository) =>
  readIndex(join(clone.gitDir, "index"), clone.objects).entries;

/** Removes all that is not tracked, even if it is ignored. That includes the content of submodules. */
export function removeUntracked(clone: Repository): void {
  const [files, tracked] = [openWorkTree(clone.workTree!), withFolders(indexOf(clone))];
  const folders = [""];
  for (const folder of folders) {
    for (const { name } of files.list(folder)) {
      const path = folder === "" ? name : `${folder}/${name}`;
      if (path === ".git") continue;
      if (!tracked.has(path)) files.remove(path);
      else if (files.isDirectory(path)) folders.push(path);
    }
  }
}
