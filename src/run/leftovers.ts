/** Keeps what earlier jobs have left in a slot from changing the next one. */
import fs from "node:fs";
import { join } from "node:path";
import { namesIn } from "../git/files.ts";
import { readIndex } from "../git/index/index-file.ts";
import { isSymlinkMode } from "../git/objects/tree.ts";
import type { Repository } from "../git/repository/repository.ts";
import { openWorkTree, withFolders } from "../git/worktree/work-tree.ts";
import { readMark } from "../git/worktree/worktree-admin.ts";
import { replaceFileDurable, writingTo } from "../platform/fs/durable.ts";
import { byteString } from "../platform/fs/path-bytes.ts";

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

/** Whether a link has replaced a tracked file or folder. No commit takes it, so an edit there would not land. */
export function hasStrayLink(clone: Repository): boolean {
  const files = openWorkTree(clone.workTree!);
  const entries = indexOf(clone);
  const links = new Set(entries.filter(({ mode }) => isSymlinkMode(mode)).map(({ path }) => path));
  return [...withFolders(entries)].some((path) =>
    !links.has(path) && files.glance(path)?.isSymbolicLink()
  );
}

const indexOf = (clone: Repository) =>
  readIndex(join(clone.gitDir, "index"), clone.objects).entries;

/** Removes all that is not tracked, even if it is ignored. That includes the content of submodules, and the records of worktrees. */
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
  // Only the checkouts of checks have a mark.
  const admin = join(clone.gitDir, "worktrees");
  for (const name of namesIn(admin).filter((name) => readMark(join(admin, name)) === null)) {
    files.remove(`.git/worktrees/${byteString(name)}`);
  }
}
