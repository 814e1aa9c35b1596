/**
 * Maintains a linked worktree's git directory, `<commonDir>/worktrees/<id>/`, and the marker file that
 * identifies the worktrees that agentq created.
 */
import fs from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import * as z from "zod/mini";
import { isAgentqError } from "../../errors.ts";
import { ioError, writingTo } from "../../platform/fs/durable.ts";
import { makeBelow } from "../../platform/fs/make-below.ts";
import { mountPoints } from "../../platform/fs/mount.ts";
import { byteString } from "../../platform/fs/path-bytes.ts";
import { systemError } from "../../platform/system-error.ts";
import { refStorageAt } from "../refs/ref-storage.ts";
import { readTableRef } from "../refs/reftable/read.ts";
import { resetWorktreeStack } from "../refs/reftable/write.ts";
import type { Repository } from "../repository/repository.ts";
import { sharedBits, sharedRepositoryMode } from "../repository/shared-repository.ts";
import type { Oid } from "../types.ts";
import { ownFileSettings } from "./work-tree-settings.ts";
import { removeFile } from "../../platform/fs/remove-file.ts";
import { readRegularFile } from "../files.ts";

const Mark = z.object({
  v: z.literal(1),
  /** The boot id at the last completed checkout, or null if there was none. */
  bootId: z.nullable(z.string()),
  /** conversionDigest() at that time, and the permissions that the umask allowed. */
  conversion: z.nullable(z.string()),
  /** The stamp of the index that was written then (worktree-index.ts). */
  index: z.optional(z.string()),
});
/** The content of the marker file in a worktree that agentq created. */
export type WorktreeMark = z.infer<typeof Mark>;

const MARK = "agentq";
/** The lock stops `git worktree prune` from removing a worktree that is unfinished or inside another container. */
const IN_USE = "agentq is running a check in it\n";

/** Returns null if the marker file is missing or unreadable. */
export function readMark(gitDir: string): WorktreeMark | null {
  try {
    return Mark.parse(JSON.parse(readText(join(gitDir, MARK))!));
  } catch {
    return null;
  }
}

/** Records the conditions of the last completed checkout. */
export function writeMark(gitDir: string, mark: WorktreeMark): void {
  writeFile(join(gitDir, MARK), JSON.stringify(mark) + "\n");
}

/**
 * Makes `path` a linked worktree of the repository, unless it is already one of agentq's. The caller holds the
 * worktree's lock.
 * @param isClaimed the caller has locked this name for all directories, and `path` is in a directory that agentq owns
 * @returns its git directory, or null if `path` contains something that agentq did not create
 */
export function attachWorktree(
  repository: Pick<Repository, "commonDir">,
  path: string,
  name: string,
  commit: Oid,
  isClaimed = false,
): string | null {
  // Never take over the target of a symbolic link, whatever it contains.
  if (fs.lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) return null;
  makeAccessible(path);
  const home = fs.realpathSync(repository.commonDir);
  const admin = join(home, "worktrees");
  const dotGit = join(path, ".git");
  const isInside = path.startsWith(home + "/");
  const make = () => makeAdministration(admin, path, name, commit, isClaimed);
  const pointer = readText(dotGit)?.match(/^gitdir: (.*)\n?$/)?.[1];
  if (pointer !== undefined) {
    const gitDir = resolve(path, pointer);
    if (!gitDir.startsWith(admin + "/")) {
      if (isInside) return reattach(home, path, basename(gitDir)) ?? make();
      return isClaimed ? make() : null;
    }
    if (readMark(gitDir) !== null && readText(join(gitDir, "gitdir"))?.trim() === dotGit) {
      return gitDir;
    }
    // If the git directory is missing, it was pruned or the clone was recreated, so the worktree can be reused.
    if (!isClaimed && fs.existsSync(gitDir)) return null;
  } else if (!isAbsentOrEmpty(path)) {
    if (!isInside && !isClaimed || !isRegistered(admin, dotGit)) return null;
    if (mountPoints().includes(byteString(path))) return null;
    // A check removed `.git`, or made a repository of its own there.
    writingTo(dotGit, () => fs.rmSync(dotGit, { recursive: true, force: true }));
  }
  return make();
}

/**
 * Repairs the links between a worktree and its git directory, like `git worktree repair`. A worktree inside the
 * repository's directory moves with it when that is moved, copied or remounted, but both links keep the old path.
 * @returns its git directory, or null if that has been pruned
 */
function reattach(home: string, path: string, id: string): string | null {
  const gitDir = join(home, "worktrees", id);
  const dotGit = join(path, ".git");
  const before = readText(join(gitDir, "gitdir"))?.trim();
  if (readMark(gitDir) === null || !before?.endsWith(dotGit.slice(home.length))) return null;
  // Write `.git` last, so that an interrupted repair is repeated.
  writeFile(join(gitDir, "gitdir"), dotGit + "\n");
  writeFile(dotGit, `gitdir: ${gitDir}\n`);
  return gitDir;
}

/** Restores the owner's access, which a check may have removed (`chmod 0 .`). */
function makeAccessible(path: string): void {
  const stat = fs.lstatSync(path, { throwIfNoEntry: false });
  if (!stat?.isDirectory() || (stat.mode & 0o700) === 0o700) return;
  try {
    fs.chmodSync(path, (stat.mode & 0o7777) | 0o700);
  } catch {
    // Another user owns it. A later operation reports the problem.
  }
}

/** Git does not trust a git directory that another user owns. */
const isOwn = (gitDir: string): boolean =>
  readMark(gitDir) !== null && [undefined, fs.statSync(gitDir).uid].includes(process.geteuid?.());

/** Whether one of agentq's worktree git directories points to this `.git`. */
function isRegistered(admin: string, dotGit: string): boolean {
  return fs.existsSync(admin) &&
    fs.readdirSync(admin).map((id) => join(admin, id)).some((gitDir) =>
      readMark(gitDir) !== null && readText(join(gitDir, "gitdir"))?.trim() === dotGit
    );
}

function isAbsentOrEmpty(path: string): boolean {
  const stat = fs.lstatSync(path, { throwIfNoEntry: false });
  return stat === undefined || (stat.isDirectory() && fs.readdirSync(path).length === 0);
}

function makeAdministration(
  admin: string,
  path: string,
  name: string,
  commit: Oid,
  isClaimed: boolean,
): string {
  const dotGit = join(path, ".git");
  try {
    makeBelow(dirname(admin), admin);
    for (let i = 1;; i++) {
      const gitDir = join(admin, i === 1 ? name : `${name}${i}`);
      const named = readText(join(gitDir, "gitdir"))?.trim() ?? dotGit;
      const isFree = isOwn(gitDir) &&
        (named === dotGit || isClaimed && basename(dirname(named)) === name);
      if (fs.existsSync(gitDir) && !isFree) continue;
      makeBelow(admin, gitDir);
      writeMark(gitDir, { v: 1, bootId: null, conversion: null });
      writeFile(join(gitDir, "locked"), IN_USE);
      writeFile(join(gitDir, "commondir"), "../..\n");
      writeDetachedHead(dirname(admin), gitDir, commit);
      removeFile(join(gitDir, "index"));
      // Write this after HEAD. It makes the worktree visible to git, and git fsck fails on one without HEAD.
      writeFile(join(gitDir, "gitdir"), dotGit + "\n");
      makeBelow(dirname(path), path);
      writeFile(dotGit, `gitdir: ${gitDir}\n`);
      return gitDir;
    }
  } catch (error) {
    // Most of this is written in `admin`, not in `path`.
    throw systemError(error) ?? ioError("make the worktree", path, error);
  }
}

/** Sets the HEAD of a worktree that nobody else uses. With reftable, that drops its other own refs. @throws `io-error` */
export function writeDetachedHead(commonDir: string, gitDir: string, commit: Oid): void {
  const isTable = refStorageAt(commonDir) === "reftable";
  if (isTable) writingTo(gitDir, () => resetWorktreeStack(gitDir, commit));
  // Git recognizes its directories by this file, in either format.
  writeFile(join(gitDir, "HEAD"), isTable ? "ref: refs/heads/.invalid\n" : `${commit}\n`);
}

/** The commit of a worktree's detached HEAD in the reftable format, or null if a command has changed or damaged it. */
function detachedInTable(commonDir: string, gitDir: string): Oid | null {
  try {
    return readTableRef({ gitDir, commonDir }, "HEAD")?.oid ?? null;
  } catch (error) {
    if (isAgentqError(error)) return null;
    throw error;
  }
}

/** Git's state files for operations in progress. One command's leftovers must not affect the next. */
const LEFTOVERS = [
  "AUTO_MERGE",
  "BISECT_LOG",
  "BISECT_NAMES",
  "BISECT_START",
  "BISECT_TERMS",
  "CHERRY_PICK_HEAD",
  "HEAD.lock",
  "MERGE_HEAD",
  "MERGE_MODE",
  "MERGE_MSG",
  "REVERT_HEAD",
  "SQUASH_MSG",
  "agentq-submodules",
  "index.lock",
  // Submodule repositories. Their URLs, objects and locks would affect the next check.
  "modules",
  "rebase-apply",
  "rebase-merge",
  "refs",
  "sequencer",
];

/**
 * Removes what the last command left in the worktree's git directory, and copies the clone's sparse checkout unless
 * `whole` is set. The caller holds the worktree's lock, so any lock file here is stale.
 */
export function resetAdministration(
  repository: Repository,
  gitDir: string,
  commit: Oid,
  whole = false,
): void {
  makeAccessible(gitDir);
  try {
    for (const entry of fs.readdirSync(gitDir, { withFileTypes: true })) {
      if (!entry.isFile() && !entry.isDirectory()) removeFile(join(gitDir, entry.name));
    }
    // Git does not recognize the directory without these two files.
    writeFile(join(gitDir, "commondir"), "../..\n");
    const { commonDir, refStorage } = repository;
    if (refStorage === "reftable") {
      writeDetachedHead(commonDir, gitDir, detachedInTable(commonDir, gitDir) ?? commit);
    } else if (!fs.existsSync(join(gitDir, "HEAD"))) writeDetachedHead(commonDir, gitDir, commit);
    for (const name of LEFTOVERS) fs.rmSync(join(gitDir, name), { recursive: true, force: true });
    writeFile(join(gitDir, "locked"), IN_USE);
    carrySettings(repository, gitDir, whole);
  } catch (error) {
    throw ioError("reset", gitDir, error);
  }
}

/** Unlocks the worktree for `git worktree prune` and `git worktree remove`. */
export function endUse(gitDir: string): void {
  try {
    removeFile(join(gitDir, "locked"));
  } catch {
    // A check removed write permission. The next reset restores it.
  }
}

/** Applies `core.sharedRepository` permissions to this user's worktree metadata and locks in the repository. */
export function shareAdministration(repository: Repository, gitDir: string, locks: string): void {
  const shared = sharedRepositoryMode(repository.config);
  if (shared === 0) return;
  const inside = (directory: string) =>
    fs.readdirSync(directory).map((name) => join(directory, name));
  const paths = [dirname(gitDir), gitDir, ...inside(gitDir)];
  if (repository.refStorage === "reftable") paths.push(...inside(join(gitDir, "reftable")));
  if (locks.startsWith(`${fs.realpathSync(repository.commonDir)}/`)) {
    paths.push(dirname(locks), locks, ...inside(locks).filter((path) => path.endsWith(".beat")));
  }
  for (const path of paths) {
    const stat = fs.lstatSync(path, { throwIfNoEntry: false });
    if (!stat || stat.isSymbolicLink() || stat.uid !== process.geteuid?.()) continue;
    const bits = sharedBits(stat.mode & 0o7777, shared);
    const mode = stat.isDirectory() ? bits | (bits & 0o444) >> 2 | 0o2000 : bits;
    if (mode !== (stat.mode & 0o7777)) writingTo(path, () => fs.chmodSync(path, mode));
  }
}

/** Prunes missing worktrees that a check added below `path`. Git would otherwise refuse to add them again. */
export function pruneBelow({ commonDir }: Pick<Repository, "commonDir">, path: string): void {
  const admin = join(commonDir, "worktrees");
  for (const gitDir of fs.readdirSync(admin).map((id) => join(admin, id))) {
    const named = readText(join(gitDir, "gitdir"))?.trim();
    const dotGit = named && resolve(gitDir, named);
    if (!dotGit || !dirname(dotGit).startsWith(`${path}/`) || fs.existsSync(dotGit)) continue;
    writingTo(gitDir, () => fs.rmSync(gitDir, { recursive: true, force: true }));
  }
}

/** Copies the clone's sparse checkout and file settings to the worktree, as `git worktree add` does. */
function carrySettings(repository: Repository, gitDir: string, whole: boolean): void {
  const { config } = repository;
  const from = join(repository.gitDir, "info", "sparse-checkout");
  const to = join(gitDir, "info", "sparse-checkout");
  const own = join(gitDir, "config.worktree");
  let core = ownFileSettings(config);
  if (!whole && config.getBoolean("core.sparseCheckout") === true && fs.existsSync(from)) {
    makeBelow(gitDir, join(gitDir, "info"));
    writeFile(to, fs.readFileSync(from));
    const cone = config.getBoolean("core.sparseCheckoutCone") ?? true;
    core += `\tsparseCheckout = true\n\tsparseCheckoutCone = ${cone}\n`;
  } else removeFile(to);
  if (core !== "" && config.getBoolean("extensions.worktreeConfig") === true) {
    writeFile(own, `[core]\n${core}`);
  } else removeFile(own);
}

/** Replaces a file atomically, unless it already has this content. */
function writeFile(path: string, content: string | Uint8Array): void {
  const wanted = typeof content === "string" ? new TextEncoder().encode(content) : content;
  const before = fs.statSync(path, { throwIfNoEntry: false })?.isFile()
    ? fs.readFileSync(path)
    : null;
  if (before !== null && before.equals(wanted)) return;
  const temp = `${path}.agentq-new`;
  writingTo(path, () => fs.writeFileSync(temp, wanted));
  fs.renameSync(temp, path);
}

const readText = (path: string): string | undefined => readRegularFile(path)?.toString();
