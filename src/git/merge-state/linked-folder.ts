/** Explains a change that is blocked because a link has taken the place of a tracked folder. */
import { join } from "node:path";
import { AgentqError } from "../../errors.ts";
import { byteString } from "../../platform/fs/path-bytes.ts";
import type { IndexEntry } from "../index/index-format.ts";
import { quotePath, shellPath } from "../paths/path-quote.ts";
import type { Repository } from "../repository/repository.ts";
import type { WorkTree } from "../worktree/work-tree.ts";
import { repositoryIgnores, workTreeFiles } from "../worktree/work-tree-settings.ts";

/**
 * The folder behind such a link usually belongs to another worktree, so nothing is ever written there.
 * @param blocked the paths that cannot be changed
 * @throws `work-tree-dirty` if such a link is the reason
 */
export function refuseLinkedFolder(
  repository: Repository,
  files: WorkTree,
  tracked: readonly IndexEntry[],
  blocked: readonly { readonly path: string }[],
): void {
  const obstacles = blocked.flatMap(({ path }) => files.obstacle(path) ?? []);
  const link = [
    ...new Set(obstacles.filter(({ stat }) => stat.isSymbolicLink()).map(({ path }) => path)),
  ]
    .find((link) => tracked.some(({ path }) => path.startsWith(`${link}/`)));
  if (link === undefined) return;
  const top = byteString(files.root);
  const restore = `rm ${shellPath(join(top, link))} && ` +
    `git -C ${shellPath(top)} --literal-pathspecs checkout -- ${shellPath(link)}`;
  const isIgnored = repositoryIgnores(repository, workTreeFiles(files.root, ".gitignore"))
    .ignores(link, false);
  throw new AgentqError(
    "work-tree-dirty",
    `Files in ${quotePath(link)} must change, but a link has replaced that folder.`,
    {
      hint:
        (isIgnored ? "Put" : "If the link is part of your change, commit it first. Otherwise put") +
        " the folder back, which leaves the link's target alone, and then repeat this command. " +
        `To put it back, run: ${restore}`,
      details: { link: quotePath(link), command: restore },
    },
  );
}
