/** Keeps what earlier jobs have left in a slot from changing the next one. Only ignored files stay. */
import fs from "node:fs";
import { join } from "node:path";
import { readIndex } from "../git/index/index-file.ts";
import type { Repository } from "../git/repository/repository.ts";
import { addPaths, noteUnignored, readPaths, UNIGNORED } from "../git/worktree/path-list.ts";
import { untrackedPaths } from "../git/worktree/untracked.ts";
import { openWorkTree } from "../git/worktree/work-tree.ts";
import { replaceFileDurable, writingTo } from "../platform/fs/durable.ts";

/** A copy of the configuration as the clone was made. */
export const FRESH_CONFIG = "agentq-run.fresh";
/** Lists the ignored files that the agent found. Its time is when the agent began. */
const INHERITED = "AGENTQ_INHERITED";
const SETTINGS = /^(hooks|info|config\.worktree|rr-cache|AGENTQ_\w+)$/;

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

/** Removes the untracked files, and keeps the ignored ones out of commits even if they lose their rule. */
export function noteInherited(clone: Repository): void {
  const [files, tracked] = [openWorkTree(clone.workTree!), indexOf(clone)];
  for (const path of untrackedPaths(clone, files, tracked)) files.remove(path);
  const ignored = untrackedPaths(clone, files, tracked, false, undefined, () => null);
  replaceFileDurable(join(clone.gitDir, INHERITED), "");
  addPaths(join(clone.gitDir, INHERITED), ignored);
  noteUnignored(clone.gitDir, ignored);
}

/** Removes the inherited files that a commit would now take. One that the agent has written is its work. */
export function dropInherited(clone: Repository): void {
  const [list, unignored] = [join(clone.gitDir, INHERITED), join(clone.gitDir, UNIGNORED)];
  const inherited = readPaths(list);
  if (inherited.size === 0) return;
  const [files, tracked] = [openWorkTree(clone.workTree!), indexOf(clone)];
  const [beganAt, leftOut] = [fs.statSync(list).mtimeMs, readPaths(unignored)];
  const visible = [...untrackedPaths(clone, files, tracked), ...tracked.map(({ path }) => path)];
  for (const path of visible.filter((path) => inherited.has(path))) {
    if ((files.glance(path)?.ctimeMs ?? Infinity) < beganAt) files.remove(path);
    leftOut.delete(path);
  }
  replaceFileDurable(unignored, "");
  noteUnignored(clone.gitDir, [...leftOut]);
}
