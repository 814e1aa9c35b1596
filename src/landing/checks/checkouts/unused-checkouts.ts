/**
 * Removes checkouts that nobody needs. A pool is a directory of checkouts. One that lies outside its repository has a
 * file that names the repository which used it last.
 */
import fs from "node:fs";
import { basename, join } from "node:path";
import { attempt } from "../../../errors.ts";
import { namesIn } from "../../../git/files.ts";
import { ownerLiveness, readLock } from "../../../git/transport/file/ref-lock.ts";
import { emptyWorktree, isWorktree } from "../../../git/worktree/worktree-empty.ts";
import { takeWorktreeLock } from "../../../git/worktree/worktree-lock.ts";
import { systemClock } from "../../../platform/clock.ts";
import { randomBytes } from "../../../platform/hash.ts";
import { isOrphan } from "../../queue/objects/owner.ts";
import { setAside } from "./unremovable.ts";
import { isSetAside } from "./unremovable-list.ts";

export { recordOwner } from "../../queue/objects/owner.ts";

const POOL_NAME = /^[0-9a-f]{12}-([0-9a-f]{6})(-shared)?$/;
/** The prefix of a checkout whose removal has begun. */
const REMOVED = "removed-";
/** The prefix of a checkout's spare installation. See runs/spare.ts. */
export const SPARE = "spare-";

const retiredPath = (pool: string): string => join(pool, REMOVED + randomBytes(8).toString("hex"));

const DAY_MS = 24 * 3600_000;
/** Checkouts are only a cache, so any that were not used for this long are removed. */
const UNUSED_MS = 14 * DAY_MS;
/** The longest that a run spends on one place. The next run continues. */
const SWEEP_MS = 2_000;

type HasTime = () => boolean;

export function timeLimit(): HasTime {
  const end = systemClock.monotonic() + SWEEP_MS;
  return () => systemClock.monotonic() < end;
}

/**
 * Removes the pools in `place` that are unused or whose repository is gone, and unused checkouts of the others. Of the
 * pools that an origin's deleted clones shared, the newest waits a day for the next clone.
 * @param wanted the pool that the caller is about to use
 */
export function sweepPools(place: string, wanted: string): void {
  const hasTime = timeLimit();
  const pools = namesIn(place).flatMap((name) => {
    const [path, match] = [join(place, name), POOL_NAME.exec(name)];
    if (match === null || path === wanted) return [];
    return [{ path, origin: match[1]!, isShared: match[2] !== undefined, idle: idleTime(path) }];
  });
  const spared = new Set<string>();
  for (const { path, origin, isShared, idle } of pools.sort((a, b) => a.idle - b.idle)) {
    const isSpare = isShared && idle < DAY_MS && !spared.has(origin) && isOrphan(path);
    if (isSpare) spared.add(origin);
    const isAbandoned = () => idleTime(path) > UNUSED_MS || !isSpare && isOrphan(path);
    attempt(() => {
      if (!fs.lstatSync(path).isDirectory()) return;
      const all = isAbandoned();
      if (!removeCheckouts(path, hasTime, (name) => all || isExpired(path, name))) return;
      // A clone may have begun to use the pool meanwhile.
      if (all && isAbandoned()) removePool(path);
    });
  }
}

/** Removes the unused checkouts of these pools. */
export function sweepCheckouts(pools: readonly string[]): void {
  const hasTime = timeLimit();
  for (const pool of pools) {
    attempt(() => removeCheckouts(pool, hasTime, (name) => isExpired(pool, name)));
  }
}

/** Removes the checkouts of a pool that have such a name and are not in use. */
export function removeNamed(pool: string, isUnwanted: (name: string) => boolean): void {
  attempt(() => removeCheckouts(pool, timeLimit(), isUnwanted));
}

/** Removes the spares of a pool. Each is renamed first, so that no run puts half of one back. Returns true if there was any. */
export function removeSpares(pool: string): boolean {
  const spares = namesIn(pool).filter((name) => name.startsWith(SPARE));
  for (const name of spares) {
    attempt(() => {
      const retired = retiredPath(pool);
      fs.renameSync(join(pool, name), retired);
      removeCheckout(retired);
    });
  }
  return spares.length > 0;
}

/** Returns true if no checkout remains. */
function removeCheckouts(
  pool: string,
  hasTime: HasTime,
  isUnwanted: (name: string) => boolean,
): boolean {
  const entries = fs.readdirSync(pool, { withFileTypes: true });
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => {
    if (isSetAside(name)) return false;
    const path = name.startsWith(REMOVED)
      ? join(pool, name)
      : isUnwanted(name) && retire(pool, name);
    return path !== false && removeCheckout(path, hasTime);
  }).every(Boolean);
}

/**
 * Renames a checkout, so that no run finds half of its caches if the removal takes several turns.
 * @returns its new path, or false if it is in use or is not a checkout
 */
function retire(pool: string, name: string): string | false {
  const [path, retired] = [join(pool, name), retiredPath(pool)];
  const isCheckout = fs.lstatSync(join(path, ".git"), { throwIfNoEntry: false })?.isFile();
  if (!isCheckout && fs.readdirSync(path).length > 0) return false;
  if (hasExpiredLock(pool, name)) fs.rmSync(`${path}.lock`, { force: true });
  const lock = takeWorktreeLock(pool, name);
  if (lock === null) return false;
  try {
    fs.renameSync(path, retired);
    for (const file of fs.readdirSync(pool)) {
      if (file.startsWith(`${name}.`) && !file.endsWith(".lock")) fs.unlinkSync(join(pool, file));
    }
    return retired;
  } finally {
    lock.release();
  }
}

/**
 * The death of an owner on another machine cannot be proven, so its lock expires. The file system tells the time,
 * because it has dated the heartbeat, and this process's clock may be ahead.
 */
function hasExpiredLock(pool: string, name: string): boolean {
  const owner = readLock(join(pool, `${name}.lock`));
  if (owner === "absent") return false;
  if (owner !== "foreign" && ownerLiveness(owner, pool) === "alive") return false;
  const probe = join(pool, `${name}.now`);
  try {
    fs.writeFileSync(probe, "");
    return isUnused(pool, name, fs.statSync(probe).mtimeMs);
  } finally {
    fs.rmSync(probe, { force: true });
  }
}

function removePool(pool: string): void {
  for (const name of fs.readdirSync(pool)) {
    const isHeld = name.endsWith(".lock") && !hasExpiredLock(pool, basename(name, ".lock"));
    if (!isHeld) fs.unlinkSync(join(pool, name));
  }
  fs.rmdirSync(pool);
}

/** Removes a worktree that the caller holds, and sets aside what cannot be removed. Returns false if anything remains. */
export function removeCheckout(path: string, hasTime?: () => boolean): boolean {
  emptyWorktree(path, hasTime);
  try {
    if (!fs.lstatSync(path).isDirectory()) return false;
    if (fs.readdirSync(path).some((name) => name !== ".git")) {
      if (isWorktree(path) && (hasTime?.() ?? true)) setAside(path);
      return false;
    }
    fs.rmSync(join(path, ".git"), { force: true });
    fs.rmdirSync(path);
    return true;
  } catch {
    return false;
  }
}

/** What `warm` has filled stays for as long as its pool is used, because an image may be older than the limit. */
const isExpired = (pool: string, name: string): boolean =>
  isUnused(pool, name) &&
  (!fs.existsSync(join(pool, `${name}.warmed`)) || idleTime(pool) > UNUSED_MS);

/** A checkout's heartbeat file is touched when it is locked, and while a check runs. */
const isUnused = (pool: string, name: string, now?: number): boolean =>
  timeSince(["", ".lock", ".beat"].map((ending) => join(pool, name + ending)), now) > UNUSED_MS;

function idleTime(pool: string): number {
  const entries = attempt(() => fs.readdirSync(pool, { withFileTypes: true })) ?? [];
  const files = entries.filter((entry) => entry.isFile()).map(({ name }) => join(pool, name));
  return timeSince(files.length > 0 ? files : [pool]);
}

/** The milliseconds since the latest change to one of these files. */
function timeSince(paths: readonly string[], now: number = Date.now()): number {
  return now -
    Math.max(...paths.map((path) => attempt(() => fs.lstatSync(path).mtimeMs) ?? 0));
}
