/**
 * Remembers the files that stay out of a commit unless they are named. Many hints say to commit, and that must not add them.
 *
 *   left out     `submit -m` left it out, `scrub` took it out, or the origin rejected it for its size
 *   unignored    a checkout took its ignore rule away. See git/worktree/unignored.ts.
 *   accepted     it is a nested repository that `submit --accept` left out. See nested-repositories.ts.
 */
import { join } from "node:path";
import { addPaths, readPaths } from "../../../git/worktree/path-list.ts";
import { linkAbove } from "../../../git/worktree/unreadable.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";

const LEFT_OUT = "AGENTQ_LEFT_OUT";
const ACCEPTED_FOLDERS = "AGENTQ_ACCEPTED_FOLDERS";

/** @throws `io-error` */
export const readLeftOut = (gitDir: string): Set<string> => readPaths(join(gitDir, LEFT_OUT));

/** @throws `io-error` */
export const noteLeftOut = (gitDir: string, paths: readonly string[]): void =>
  addPaths(join(gitDir, LEFT_OUT), paths);

/** Tests for a file that only looks deleted, because a link that stays out has replaced its folder. @throws `io-error` */
export function behindLeftOutLink(
  gitDir: string,
  workTree: string,
): (file: { readonly path: string }) => boolean {
  const [leftOut, files] = [readLeftOut(gitDir), openWorkTree(workTree)];
  return ({ path }) => leftOut.has(linkAbove(files, path) ?? "");
}

/** @throws `io-error` */
export const readAcceptedFolders = (gitDir: string): Set<string> =>
  readPaths(join(gitDir, ACCEPTED_FOLDERS));

/** @throws `io-error` */
export const noteAcceptedFolders = (gitDir: string, paths: readonly string[]): void =>
  addPaths(join(gitDir, ACCEPTED_FOLDERS), paths);
