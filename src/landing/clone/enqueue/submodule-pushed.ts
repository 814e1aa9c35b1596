/** Implements `push.recurseSubmodules=check`. A gitlink to an unpushed commit breaks every other clone. */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { dirname, join, resolve } from "node:path";
import { AgentqError } from "../../../errors.ts";
import { isReachable } from "../../../git/history/ancestry.ts";
import { shortOid } from "../../../git/objects/oid.ts";
import { quotePath } from "../../../git/paths/path-quote.ts";
import { unsafePath } from "../../../git/paths/path-safety.ts";
import { openRepository, type Repository } from "../../../git/repository/repository.ts";
import type { TreeEntry } from "../../../git/objects/tree.ts";
import { userWorktrees } from "../../../git/repository/user-worktrees.ts";
import type { Oid } from "../../../git/types.ts";

/**
 * Checks the commit against the submodule's remote-tracking branches, as git does. A submodule passes if it is not
 * checked out, lacks the commit or has no such branches.
 * @throws `submodule-unpushed`
 */
export function assertSubmodulePushed(clone: Repository, { path, mode, oid }: TreeEntry): void {
  if (unsafePath(path, mode) !== null) return;
  const name = Buffer.from(path, "latin1").toString();
  const answers = workTrees(clone).map((root) => isPushed(join(root, name), oid));
  if (answers.includes(true) || !answers.includes(false)) return;
  throw new AgentqError(
    "submodule-unpushed",
    `commit ${shortOid(oid)} of the submodule ${quotePath(path)} is on none of its remotes`,
    { details: { path: name, oid } },
  );
}

/** All work trees of the clone. Each has its own submodules, and an outbox record does not say which it came from. */
function workTrees(clone: Repository): string[] {
  const { workTree, commonDir } = clone;
  const linked = userWorktrees(clone).filter((gitDir) => gitDir !== commonDir)
    .map((gitDir) => join(gitDir, "gitdir"))
    .map((file) => resolve(dirname(file), fs.readFileSync(file, "utf8").trim(), ".."));
  const main = commonDir.endsWith("/.git") ? dirname(commonDir) : null;
  return [...new Set([workTree, main, ...linked])].filter((root) => root !== null);
}

/** Whether a remote-tracking branch in `directory` contains `commit`. Null if that cannot be determined. */
function isPushed(directory: string, commit: Oid): boolean | null {
  if (!fs.existsSync(join(directory, ".git"))) return null;
  const { objects, refs, shallow, close } = openRepository(directory);
  try {
    const remote = refs.list("refs/remotes/").map(({ oid }) => oid);
    if (remote.length === 0 || !objects.has(commit)) return null;
    const published = [...remote, ...shallow].filter((oid) => objects.has(oid));
    return isReachable((oid) => objects.commitInfo(oid), commit, published);
  } finally {
    close();
  }
}
