/** A temporary work tree that shares a clone's objects and settings. The clone does not list it. */
import { Buffer } from "node:buffer";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { lockIndex, readIndex } from "../../../git/index/index-file.ts";
import { expandTree } from "../../../git/index/tree-leaves.ts";
import { replaceFiles } from "../../../git/merge-state/replace-files.ts";
import { withLazyFetch } from "../../../git/objects/lazy-fetch.ts";
import { openRepository, type Repository } from "../../../git/repository/repository.ts";
import type { Oid, Origin } from "../../../git/types.ts";
import { headTree } from "../../../git/worktree/status.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import { repositoryIgnores, workTreeFiles } from "../../../git/worktree/work-tree-settings.ts";
import { writeDetachedHead } from "../../../git/worktree/worktree-admin.ts";
import { writingTo } from "../../../platform/fs/durable.ts";
import { temporaryDirectory } from "../../../platform/fs/temporary.ts";

interface Checkout {
  readonly commit: Oid;
  /** The files to check out. Default: those of the commit. */
  readonly tree?: Oid;
  readonly signal?: AbortSignal | undefined;
}

/** Checks out `commit`, calls `work`, and removes the files again. Commits that `work` makes stay in the clone. */
export async function withScratchWorktree<T>(
  { commonDir }: Repository,
  origin: Origin,
  { commit, tree, signal }: Checkout,
  work: (worktree: Repository) => Promise<T>,
): Promise<T> {
  const root = temporaryDirectory(tmpdir(), "agentq-worktree-");
  const [gitDir, workTree] = [join(root, "git"), join(root, "files")];
  try {
    writingTo(root, () => {
      mkdirSync(gitDir);
      mkdirSync(workTree);
      writeFileSync(join(gitDir, "commondir"), `${commonDir}\n`);
      writeDetachedHead(commonDir, gitDir, commit);
      writeFileSync(join(workTree, ".git"), `gitdir: ${gitDir}\n`);
    });
    const worktree = openRepository(workTree);
    await withLazyFetch(
      () => checkOut(worktree, workTree, tree ?? headTree(worktree)),
      (oids) => origin.fetch(oids, worktree.objects, { signal }),
    );
    return await work(worktree);
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

/** Links the clone's ignored files and submodules into a scratch work tree, because commands need what is installed there. */
export function linkInstalled(clone: Repository, scratch: Repository): void {
  const [from, to] = [openWorkTree(clone.workTree!), openWorkTree(scratch.workTree!)];
  const ignores = repositoryIgnores(clone, workTreeFiles(from.root, ".gitignore"));
  const directories = [""];
  for (const directory of directories) {
    for (const { name, isDirectory } of from.list(directory)) {
      const path = directory === "" ? name : `${directory}/${name}`;
      const isShared = isDirectory && to.isDirectory(path);
      // Only a submodule is checked out as an empty directory.
      const isInstalled = isShared
        ? to.removeIfEmpty(path)
        : to.lstat(path) === null && ignores.ignores(path, isDirectory);
      if (isInstalled) {
        to.createLink(
          path,
          Buffer.concat([Buffer.from(`${from.root}/`), Buffer.from(path, "latin1")]),
        );
      } else if (isShared) directories.push(path);
    }
  }
}

async function checkOut(repository: Repository, workTree: string, tree: Oid): Promise<void> {
  const { gitDir, objects } = repository;
  const current = readIndex(join(gitDir, "index"), objects);
  const { leaves: wanted } = expandTree(objects, tree);
  const entries = await replaceFiles(repository, workTree, { current, wanted, sparse: null });
  const lock = lockIndex(join(gitDir, "index"), repository);
  try {
    lock.commit({ entries, cacheTree: null }, { sync: false });
  } finally {
    lock.release();
  }
}
