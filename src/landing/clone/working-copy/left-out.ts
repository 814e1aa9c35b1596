/**
 * Remembers the files that stay out of a commit unless they are named. Many hints say to commit, and that must not add them.
 *
 *   left out     `submit -m` left it out, `scrub` took it out, or the origin rejected it for its size
 *   unignored    it was ignored until agentq took the task with that rule out of the worktree
 *   outputs      it received the output of `submit -m` in 0.10 or 0.11. See own-output.ts.
 *   accepted     it is a nested repository that `submit --accept` left out. See nested-repositories.ts.
 */
import fs from "node:fs";
import { join } from "node:path";
import type { TreeLeaf } from "../../../git/index/tree-leaves.ts";
import { changedLeaves } from "../../../git/index/write-tree.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { linkAbove } from "../../../git/worktree/unreadable.ts";
import { untrackedPaths } from "../../../git/worktree/untracked.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import { errnoOf, ioError } from "../../../platform/fs/durable.ts";

const LEFT_OUT = "AGENTQ_LEFT_OUT";
const UNIGNORED = "AGENTQ_UNIGNORED";
const OUTPUTS = "AGENTQ_OUTPUTS";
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
export const readUnignored = (gitDir: string): Set<string> => readPaths(join(gitDir, UNIGNORED));

/** @throws `io-error` */
export const noteUnignored = (gitDir: string, paths: readonly string[]): void =>
  addPaths(join(gitDir, UNIGNORED), paths);

/** @throws `io-error` */
export const readOutputs = (gitDir: string): Set<string> => readPaths(join(gitDir, OUTPUTS));

/** @throws `io-error` */
export const readAcceptedFolders = (gitDir: string): Set<string> =>
  readPaths(join(gitDir, ACCEPTED_FOLDERS));

/** @throws `io-error` */
export const noteAcceptedFolders = (gitDir: string, paths: readonly string[]): void =>
  addPaths(join(gitDir, ACCEPTED_FOLDERS), paths);

/** Call it before the files change from `before` to `after`. Afterwards, its result lists those that are no longer ignored. */
export function watchIgnored(
  repository: Repository,
  before: readonly TreeLeaf[],
  after: readonly TreeLeaf[],
): () => string[] {
  const changes = changedLeaves(before, after);
  if (!changes.some(({ path }) => /(^|\/)\.gitignore$/.test(path))) return () => [];
  const untracked = (tracked: readonly TreeLeaf[]): string[] =>
    untrackedPaths(repository, openWorkTree(repository.workTree!), tracked);
  const visible = new Set(untracked(before));
  return () => untracked(after).filter((path) => !visible.has(path));
}

/** The file holds byte strings, each followed by NUL. */
function readPaths(file: string): Set<string> {
  try {
    return new Set(fs.readFileSync(file, "latin1").split("\0").slice(0, -1));
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return new Set();
    throw ioError("read", file, error);
  }
}

function addPaths(file: string, paths: readonly string[]): void {
  if (paths.length === 0) return;
  const known = readPaths(file);
  const added = paths.filter((path) => !known.has(path)).map((path) => `${path}\0`);
  try {
    fs.appendFileSync(file, added.join(""), "latin1");
  } catch (error) {
    throw ioError("write", file, error);
  }
}
