/**
 * Chooses where checks run. The place must be outside the clone, because programs search upwards (`node_modules`,
 * `.env`, `go.work`) and would find uncommitted files. It must not be below a `.git`, where Jest finds no tests.
 *
 *   <repository>/agentq/worktrees            for the lander's private repository, in the state directory
 *   <state>/checkouts/<clone>-<origin>       for a clone
 *   <tmp>/agentq-checkouts-<uid>/…           if the state directory is in the clone, read-only or noexec
 *
 * Checkouts outside a repository outlive it. A file names their repository, and a later run removes orphans.
 */
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import * as z from "zod/mini";
import type { Repository } from "../../git/repository/repository.ts";
import { emptyWorktree } from "../../git/worktree/worktree-empty.ts";
import { takeWorktreeLock } from "../../git/worktree/worktree-lock.ts";
import { nodeOs } from "../../platform/builtins.ts";
import { systemClock } from "../../platform/clock.ts";
import { writingTo } from "../../platform/fs/durable.ts";
import { hash } from "../../platform/hash.ts";
import { mountView } from "../../platform/fs/mount.ts";
import { isNoexec } from "../../platform/fs/probe.ts";

export interface CheckoutsRequest {
  /** Where merges are made: the clone, or the lander's private repository. */
  readonly repository: Pick<Repository, "commonDir">;
  readonly clone: Pick<Repository, "commonDir" | "workTree"> | null;
  /** The state directory, or null if there is none. */
  readonly state: string | null;
}

export interface CheckoutsPlace {
  /** Contains the worktrees or, if `isShared`, one directory of worktrees for each repository and origin. */
  readonly directory: string;
  readonly isShared: boolean;
  /** True if the only usable place is inside the clone or below `.git`. */
  readonly isExposed: boolean;
}

const Owner = z.object({ repository: z.string(), view: z.string() });
const OWNER = "owner.json";
/** Checkouts are only a cache, so any that were not used for this long are removed. */
const UNUSED_MS = 14 * 24 * 3600_000;
/** The longest that a run spends on removing leftovers. The next run continues. */
const SWEEP_MS = 2_000;

/** The worktree directory inside the repository. It also holds the locks of worktrees that are stored elsewhere. */
export const worktreesOf = ({ commonDir }: Pick<Repository, "commonDir">): string =>
  join(commonDir, "agentq", "worktrees");

/** Chooses the place without creating it. */
export function checkoutsPlace({ repository, clone, state }: CheckoutsRequest): CheckoutsPlace {
  const own = worktreesOf(repository);
  const tops = clone === null ? [] : [
    ...clone.workTree === null ? [] : [clone.workTree],
    ...basename(clone.commonDir) === ".git" ? [dirname(clone.commonDir)] : [],
  ].map(realPath);
  const isApart = (path: string): boolean => {
    const real = `${realPath(path)}/`;
    return !real.includes("/.git/") && !tops.some((top) => real.startsWith(`${top}/`));
  };
  if (repository.commonDir !== clone?.commonDir && isApart(own)) {
    return { directory: own, isShared: false, isExposed: false };
  }
  const usable = [
    ...state === null ? [] : [join(state, "checkouts")],
    ...[temporaryPlace()].filter(isPrivate),
  ].filter((path) => isApart(path) && isWritable(nearest(path)));
  const directory = usable.find((path) => !isNoexec(nearest(path))) ?? usable[0];
  return directory === undefined
    ? { directory: own, isShared: false, isExposed: true }
    : { directory, isShared: true, isExposed: false };
}

export const exposedWarning = ({ directory }: CheckoutsPlace): string =>
  `checks run in ${directory}, inside the clone, so they see the clone's uncommitted files (such as node_modules) ` +
  "and some test runners find no tests. Set --state or TMPDIR to a writable directory outside the clone";

/** The prefix of a repository's directories in a shared place. */
export const checkoutsPrefix = ({ commonDir }: Pick<Repository, "commonDir">): string =>
  `${hash("sha256", realPath(commonDir)).slice(0, 12)}-`;

/** The repository's worktree directory. It depends on `url`: containers may have different projects at one path. */
export function checkoutsOf(
  { directory, isShared }: CheckoutsPlace,
  repository: Pick<Repository, "commonDir">,
  url: string,
): string {
  const name = checkoutsPrefix(repository) + hash("sha256", url).slice(0, 6);
  return isShared ? join(directory, name) : directory;
}

/** Creates a repository's directory in a shared place, after removing abandoned ones. @throws `io-error` */
export function claimCheckouts(path: string, repository: Pick<Repository, "commonDir">): void {
  const shared = dirname(path);
  writingTo(shared, () => {
    fs.mkdirSync(shared, { recursive: true, mode: 0o700 });
    // If another user created the directory first, fail with EEXIST.
    if (shared === temporaryPlace() && !isPrivate(shared)) fs.mkdirSync(shared);
  });
  const end = systemClock.monotonic() + SWEEP_MS;
  for (const name of writingTo(shared, () => fs.readdirSync(shared))) {
    if (name === basename(path) || !/^[0-9a-f]{12}-[0-9a-f]{6}$/.test(name)) continue;
    try {
      sweep(join(shared, name), () => systemClock.monotonic() < end);
    } catch {
      // The directory is in use again, or this user may not remove it.
    }
  }
  writingTo(path, () => {
    fs.mkdirSync(path, { recursive: true });
    const real = realPath(repository.commonDir);
    const owner = JSON.stringify({ repository: real, view: viewOf(real) }) + "\n";
    // Write only if the content changed, because a full disk would leave the file empty.
    if (readOwner(path) !== owner) fs.writeFileSync(join(path, OWNER), owner);
  });
}

function sweep(path: string, hasTime: () => boolean): void {
  if (!fs.lstatSync(path).isDirectory()) return;
  const entries = fs.readdirSync(path, { withFileTypes: true });
  // Heartbeat files are touched while a check runs.
  const files = entries.filter((one) => one.isFile()).map(({ name }) => join(path, name));
  const isUnused = (files.length > 0 ? files : [path]).every((file) =>
    Date.now() - fs.lstatSync(file).mtimeMs > UNUSED_MS
  );
  if (!isUnused && !isOrphan(path)) return;
  for (const { name } of entries.filter((one) => one.isDirectory())) {
    // Taking the lock would count as use.
    const lock = isUnused ? undefined : takeWorktreeLock(path, name);
    if (lock === null) return;
    try {
      if (!removeCheckout(join(path, name), hasTime)) return;
    } finally {
      lock?.release();
    }
  }
  for (const name of fs.readdirSync(path)) {
    if (isUnused || !name.endsWith(".lock")) fs.unlinkSync(join(path, name));
  }
  fs.rmdirSync(path);
}

/** Whether the owning repository is gone. False if it is on another machine or in another container. */
function isOrphan(path: string): boolean {
  let owner;
  try {
    owner = Owner.parse(JSON.parse(readOwner(path) ?? ""));
  } catch {
    return false;
  }
  return owner.view === viewOf(owner.repository) &&
    !fs.statSync(owner.repository, { throwIfNoEntry: false });
}

/** Removes a worktree that the caller holds. Returns false if anything remains. */
export function removeCheckout(path: string, hasTime?: () => boolean): boolean {
  emptyWorktree(path, hasTime);
  try {
    if (!fs.lstatSync(path).isDirectory()) return false;
    if (fs.readdirSync(path).some((name) => name !== ".git")) return false;
    fs.rmSync(join(path, ".git"), { force: true });
    fs.rmdirSync(path);
    return true;
  } catch {
    return false;
  }
}

/** Equal for processes that see the same files at a path: a container may have the host's name, but not its mounts. */
const viewOf = (path: string): string => `${nodeOs().hostname()} ${mountView(path) ?? ""}`;

function readOwner(path: string): string | null {
  try {
    return fs.readFileSync(join(path, OWNER), "utf8");
  } catch {
    return null;
  }
}

const temporaryPlace = (): string =>
  join(nodeOs().tmpdir(), `agentq-checkouts-${process.geteuid?.() ?? 0}`);

/** Whether the path is absent or a directory that only this user can write to. Anyone can create names in /tmp. */
function isPrivate(path: string): boolean {
  try {
    const stat = fs.lstatSync(path, { throwIfNoEntry: false });
    return !stat || stat.isDirectory() && stat.uid === process.geteuid?.() && !(stat.mode & 0o022);
  } catch {
    return false;
  }
}

/** procfs and sysfs, by statfs type: access(2) lets root write there, but nothing can be created. */
const PSEUDO = new Set([0x9fa0, 0x62656572]);

export function isWritable(directory: string): boolean {
  try {
    fs.accessSync(`${directory}/.`, fs.constants.W_OK | fs.constants.X_OK);
    return fs.statSync(directory).isDirectory() && !PSEUDO.has(fs.statfsSync(directory).type);
  } catch {
    return false;
  }
}

/** The path or its nearest existing ancestor. A dangling link counts, because nothing can be created in its place. */
export function nearest(path: string): string {
  try {
    fs.lstatSync(path);
    return path;
  } catch {
    return path === dirname(path) ? path : nearest(dirname(path));
  }
}

/** Also resolves a path that does not exist yet. */
export function realPath(path: string): string {
  try {
    return fs.realpathSync(path);
  } catch {
    return path === dirname(path) ? path : join(realPath(dirname(path)), basename(path));
  }
}
