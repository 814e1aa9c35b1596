/**
 * Updates one ref of a local repository, such as a worktree's HEAD, a remote-tracking ref or a branch.
 *
 *   lock <ref>.lock → read the ref under the lock, compare → write and sync the value beside it
 *     → reflog → rename over the ref → sync the directory → unlock
 *
 * A deletion also takes `packed-refs.lock` and rewrites that file first, so that a stale packed value never becomes
 * visible. With reftable, the lock is that of the ref's stack, and one table has the value and the reflog's entry.
 * The file transport implements updates of several refs at once, with hooks.
 */
import { Buffer } from "node:buffer";
import {
  appendFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  statSync,
  unlinkSync,
} from "node:fs";
import { basename, dirname } from "node:path";
import { AgentqError, isAgentqError } from "../../errors.ts";
import type { GitConfig } from "../config/config.ts";
import { describeOwner, readLock } from "../transport/file/ref-lock.ts";
import { type SingleLock, takeSingleLock } from "../transport/file/single-lock.ts";
import { fsyncDirectory, fsyncUnlessPacked } from "../objects/loose.ts";
import { replaceFileDurable } from "../../platform/fs/durable.ts";
import { makeBelow } from "../../platform/fs/make-below.ts";
import { withPackedRefs } from "./packed-refs.ts";
import { checkRefName, isPerWorktreeRef, isPseudoRef, isRefName } from "./ref-name.ts";
import {
  listRefs,
  pendingValue,
  readRefUncached,
  type RefDirectories,
  refPath,
  resolveRef,
} from "./refs.ts";
import { reflogPath, reflogTime, wantsReflog } from "./reflog.ts";
import { hasTableLog, isInTable, stackOf } from "./reftable/read.ts";
import { forgetStack, TABLES_LIST } from "./reftable/stack.ts";
import { changeStack, peeledTag, type StackChange, stackSettings } from "./reftable/write.ts";
import type { ObjectReader, Oid } from "../types.ts";
import { formatOf, OID_PATTERN } from "../objects/object-format.ts";
import { cannot, codeOf, isMissing, writeAndSync } from "../files.ts";

export interface RefHome extends RefDirectories {
  readonly bare: boolean;
  readonly config: GitConfig;
  /** Lets a table record what an annotated tag leads to. */
  readonly objects?: ObjectReader;
}

export interface RefChange {
  /** A full name, or HEAD. */
  readonly ref: string;
  /** The new value; null deletes the ref. */
  readonly new: Oid | null;
  /** The expected current value, or null if the ref must not exist. If omitted, the value is not checked. */
  readonly old?: Oid | null;
  /** Changes a symbolic ref itself instead of what it points to (detaching HEAD). */
  readonly noDeref?: boolean;
  /** The reflog's message, one line. */
  readonly message?: string;
  /** `Name <mail>` for the reflog, a byte string. */
  readonly identity?: string;
}

const DEFAULT_IDENTITY = "agentq <agentq@localhost>";
const LOCK_TIMEOUT_MS = 2_000;
/** All worktrees share this lock, so many writers may be ahead. */
const STACK_LOCK_TIMEOUT_MS = 10_000;

/**
 * Creates, moves or deletes a ref.
 * @throws `ref-moved` if it is not at `old`, `ref-locked`, `ref-name-invalid` (also for a name conflict), `io-error`
 */
export function updateRef(home: RefHome, change: RefChange): void {
  const isTable = isInTable(home, change.ref);
  if (change.ref !== "HEAD" && !(isTable && isPseudoRef(change.ref))) checkRefName(change.ref);
  const through = change.noDeref ? null : resolveRef(home, change.ref);
  const name = through?.name ?? change.ref;
  if (!isTable && !through?.oid) checkAbove(home, name);
  withRefLock(home, name, () => {
    const value = readRefUncached(home, name);
    const current = value?.oid ?? (change.noDeref ? resolveRef(home, name)?.oid : null) ?? null;
    if (change.old !== undefined && current !== change.old) {
      throw new AgentqError(
        "ref-moved",
        current === null
          ? `${name} is gone; it was at ${change.old}.`
          : change.old === null
          ? `${name} already exists, at ${current}.`
          : `${name} is at ${current}, not at ${change.old} as expected.`,
        { details: { ref: name, expected: change.old, actual: current } },
      );
    }
    if (change.new === null) {
      if (!isTable) remove(home, name);
      else if (value !== null) writeTable(home, name, { refs: [{ name, value: null }] });
      return;
    }
    if (value === null && name.startsWith("refs/")) {
      if (isTable) checkTableName(home, name);
      else checkBelow(home, name);
    }
    const logged = change.ref === name ? [name] : [name, change.ref];
    if (name === readHeadTarget(home) && !logged.includes("HEAD")) logged.push("HEAD");
    if (isTable) return putInTables(home, name, logged, current, { ...change, new: change.new });
    put(home, name, `${change.new}\n`, () => {
      for (const log of logged) appendReflog(home, log, current, change);
    });
  });
}

/** Points HEAD (or another symbolic ref) to `target`, which need not exist. @throws as {@link updateRef} */
export function setSymbolicRef(home: RefHome, name: string, target: string): void {
  checkRefName(target);
  if (name !== "HEAD") checkRefName(name);
  withRefLock(home, name, () => {
    if (!isInTable(home, name)) return put(home, name, `ref: ${target}\n`, () => {});
    if (name !== "HEAD") checkTableName(home, name);
    writeTable(home, name, { refs: [{ name, value: { target } }] });
  });
}

function withRefLock(home: RefDirectories, name: string, work: () => void): void {
  if (!isInTable(home, name)) {
    return withLock(`${refPath(home, name)}.lock`, name, baseOf(home, name), work);
  }
  const stack = stackOf(home, name);
  forgetStack(stack);
  withLock(`${stack}/${TABLES_LIST}.lock`, name, dirname(stack), work, STACK_LOCK_TIMEOUT_MS);
}

function writeTable(home: RefHome, name: string, change: StackChange): void {
  changeStack(stackOf(home, name), change, stackSettings(home.config));
}

/** In a linked worktree, HEAD's log is in another stack than its branch. As with files, the log comes first. */
function putInTables(
  home: RefHome,
  name: string,
  logged: readonly string[],
  old: Oid | null,
  { new: oid, message = "", identity = DEFAULT_IDENTITY }: RefChange & { readonly new: Oid },
): void {
  const logs = logged.filter((log) => wantsReflog(home, log) || hasTableLog(home, log))
    .map((log) => ({ name: log, old, new: oid, identity, message }));
  const own = logs.filter((log) => stackOf(home, log.name) === stackOf(home, name));
  for (const log of logs.filter((log) => !own.includes(log))) {
    withRefLock(home, log.name, () => writeTable(home, log.name, { refs: [], logs: [log] }));
  }
  const peeled = peeledTag(name, oid, () => home.objects);
  writeTable(home, name, { refs: [{ name, value: { oid }, peeled }], logs: own });
}

function readHeadTarget(home: RefDirectories): string | null {
  try {
    return readRefUncached(home, "HEAD")?.target ?? null;
  } catch (error) {
    // A damaged table holds other refs too.
    if (home.refStorage === "reftable") throw error;
    return null;
  }
}

/** The existing directory below which a ref's parent directories may be created. */
const baseOf = (home: RefDirectories, name: string) =>
  name.startsWith("refs/") && !isPerWorktreeRef(name)
    ? `${home.commonDir}/refs`
    : isPerWorktreeRef(name)
    ? home.gitDir
    : home.commonDir;

export function withLock(
  path: string,
  name: string,
  base: string,
  work: () => void,
  timeoutMs = LOCK_TIMEOUT_MS,
): void {
  // Git would take a marker in `refs` for a broken ref.
  const lives = basename(base) === "refs" ? dirname(base) : base;
  let lock: SingleLock | null;
  const deadline = performance.now() + timeoutMs;
  for (
    let wait = 1;
    !(lock = takeSingleLock(path, lives, { base }));
    wait = Math.min(wait * 2, 50)
  ) {
    if (performance.now() >= deadline) {
      throw new AgentqError(
        "ref-locked",
        `${name} is locked: ${describeOwner(readLock(path), lives)} (${path}).`,
        {
          hint: "If no other process is using that repository, remove the lock file and try again.",
          details: { ref: name, lock: path },
        },
      );
    }
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, wait + Math.random() * wait);
  }
  try {
    work();
  } catch (cause) {
    throw cannot(`change ${name} in ${dirname(path)}`, cause, { ref: name, errno: codeOf(cause) });
  } finally {
    lock.release();
  }
}

const nameConflict = (name: string, other: string) =>
  new AgentqError("ref-name-invalid", `${name} cannot exist beside ${other}.`, {
    hint: "Rename or delete one of them.",
    details: { ref: name, conflict: other },
  });

/** Rejects `a/b` if the ref `a` exists. In that case even the lock file could not be created. */
function checkAbove(home: RefDirectories, name: string): void {
  const parts = name.split("/");
  for (let length = 2; length < parts.length; length++) {
    const above = parts.slice(0, length).join("/");
    if (isRefName(above) && readRefUncached(home, above) !== null) throw nameConflict(name, above);
  }
}

/** Rejects `a` if a ref such as `a/b` exists. */
function checkBelow(home: RefDirectories, name: string): void {
  const below = withPackedRefs(home.commonDir, (refs) => refs.list(`${name}/`)[0]);
  if (below) throw nameConflict(name, below.name);
  if (!removeEmpty(refPath(home, name))) throw nameConflict(name, `${name}/…`);
}

/** A table could hold both `a` and `a/b`, but git forbids that in every format. */
function checkTableName(home: RefDirectories, name: string): void {
  checkAbove(home, name);
  const [below] = listRefs(home, [`${name}/`]);
  if (below) throw nameConflict(name, below.name);
}

/** Removes a tree of empty directories. Returns false if it contains a file. */
function removeEmpty(path: string): boolean {
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) return true;
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (!entry.isDirectory() || !removeEmpty(`${path}/${entry.name}`)) return false;
  }
  rmdirSync(path);
  return true;
}

/** Replaces the ref's file. `before` runs after the new value is synced and before it is renamed into place. */
function put(home: RefDirectories, name: string, content: string, before: () => void): void {
  const path = refPath(home, name);
  const directory = dirname(path);
  const created = makeBelow(baseOf(home, name), directory)[0];
  // The lock excludes other writers of this file, so it is safe to overwrite one left by a crash.
  const value = pendingValue(path);
  try {
    writeAndSync(value, Buffer.from(content, "latin1"));
    before();
    renameSync(value, path);
  } catch (error) {
    if (existsSync(value)) unlinkSync(value);
    throw error;
  }
  for (let at = directory;; at = dirname(at)) {
    fsyncUnlessPacked(at);
    if (created === undefined || at === dirname(created) || at === dirname(at)) break;
  }
}

/** Removes a ref from `packed-refs` while holding that file's lock. @throws `ref-locked`, `io-error` */
export function removePackedRef(commonDir: string, name: string): void {
  const packed = `${commonDir}/packed-refs`;
  withLock(`${packed}.lock`, "packed-refs", commonDir, () => {
    if (!withPackedRefs(commonDir, (refs) => refs.get(name))) return;
    // Leave the other lines unchanged, so that the traits declared in the header remain true.
    const escaped = Buffer.from(name, "utf8").toString("latin1").replace(/[.+$()|{}]/g, "\\$&");
    const line = new RegExp(`^${OID_PATTERN} ${escaped}\n(?:\\^${OID_PATTERN}\n)?`, "m");
    const text = readFileSync(packed, "latin1").replace(line, "");
    // Do not use packed-refs.new as the temporary file: if a crash left it behind, git would fail.
    replaceFileDurable(packed, Buffer.from(text, "latin1"), { mode: 0o666 });
  });
}

function remove(home: RefDirectories, name: string): void {
  if (!isPerWorktreeRef(name)) removePackedRef(home.commonDir, name);
  const path = refPath(home, name);
  try {
    unlinkSync(path);
    fsyncDirectory(dirname(path));
  } catch (cause) {
    if (!isMissing(cause)) throw cause;
  }
  const log = reflogPath(home, name);
  if (existsSync(log)) unlinkSync(log);
}

function appendReflog(home: RefHome, name: string, old: Oid | null, change: RefChange): void {
  const path = reflogPath(home, name);
  if (!existsSync(path)) {
    if (!wantsReflog(home, name)) return;
    try {
      removeEmpty(path);
      makeBelow(isPerWorktreeRef(name) ? home.gitDir : home.commonDir, dirname(path));
    } catch (error) {
      // A deleted branch's reflog may be in the way of the directory. That should not fail the update.
      if (isAgentqError(error)) throw error;
      return;
    }
  }
  const message = (change.message ?? "").replace(/\s+/g, " ").trim();
  const line =
    `${old ?? formatOf(change.new).zero} ${change.new} ${change.identity ?? DEFAULT_IDENTITY} ` +
    `${reflogTime()}\t${Buffer.from(message, "utf8").toString("latin1")}\n`;
  appendFileSync(path, line, "latin1");
}
