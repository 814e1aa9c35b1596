/**
 * Moves several refs of a repository on disk as one transaction, safely alongside git.
 *
 *   lock every ref, sorted by name ─▶ read the values under the locks ─▶ differs: `lost`, unlock
 *        │ equal
 *        ▼
 *   write and fsync each new value beside its ref ─▶ reflogs ─▶ rename over the refs, in the order the
 *   caller gave ─▶ fsync the directories ─▶ unlock
 *
 * The renames are sequential, so a crash can leave a partial update. The caller orders them so that it can
 * recover from any prefix. For a landing the order is lock, branch, done: a renewed lock changes nothing, the
 * next lander records a branch that moved without a result, and a result never precedes its branch update. A
 * killed process leaves at most its locks, one hidden value file for each ref and its liveness marker.
 * ref-lock.ts breaks the locks, the next transaction overwrites the values, and orphans.ts removes the marker.
 */
import {
  closeSync,
  existsSync,
  fchmodSync,
  fstatSync,
  fsyncSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  statSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { AgentqError } from "../../../errors.ts";
import { systemClock } from "../../../platform/clock.ts";
import { errnoOf, ioError } from "../../../platform/fs/durable.ts";
import type { Life } from "../../../platform/process/liveness.ts";
import { fsyncDirectory } from "../../objects/loose.ts";
import { withPackedRefs } from "../../refs/packed-refs.ts";
import { discard, writeAll } from "../../pack/pack-store.ts";
import { isRefName } from "../../refs/ref-name.ts";
import { reflogTime } from "../../refs/reflog.ts";
import { readRefUncached } from "../../refs/refs.ts";
import type { Oid, RefUpdate } from "../../types.ts";
import { sharedBits } from "../../repository/shared-repository.ts";
import { makeSharedDirectory } from "./shared-directory.ts";
import {
  adviseOnLock,
  breakStaleLock,
  createLock,
  describeOwner,
  newLockText,
  readLock,
} from "./ref-lock.ts";
import { releaseEach, removeUnreleased } from "./unreleased.ts";
import { removeFile } from "../../../platform/fs/remove-file.ts";
import { formatOf } from "../../objects/object-format.ts";

export interface RefHost {
  readonly commonDir: string;
  /** The path to `refs` through the held repository (hold.ts). Default: `commonDir/refs`. */
  readonly refsDirectory?: string;
  /** The permission bits from `core.sharedRepository`, or 0 for none. */
  readonly sharedMode: number;
  /** Whether a ref without a reflog gets one. */
  readonly logs: (ref: string) => boolean;
  /** `Name <mail>` for reflogs. */
  readonly identity: () => string;
}

/** A transaction whose refs are locked and have their old values. Call exactly one of its methods, once. */
export interface PreparedRefs {
  readonly status: "prepared";
  /**
   * Moves the refs and returns null. If it fails after a ref has moved, it returns the number moved and the cause.
   * @throws if it fails before the first ref has moved
   */
  commit(): { moved: number; cause: unknown } | null;
  release(): void;
}

export type Preparation =
  | PreparedRefs
  | { readonly status: "lost"; readonly refs: readonly string[] }
  | { readonly status: "conflict"; readonly ref: string; readonly reason: string };

/** How long to wait for another process's lock. */
const LOCK_TIMEOUT_MS = 10_000;
const MAX_SYMREFS = 5;

/** An origin serves only the refs in the common directory, never per-worktree refs. */
const dirsOf = (commonDir: string) => ({ gitDir: commonDir, commonDir });

/** Follows symbolic refs. Returns the names visited, from `ref` to the final target, and that target's value. */
export function resolveRef(commonDir: string, ref: string): { chain: string[]; oid: Oid | null } {
  const chain = [ref];
  for (;;) {
    const value = readRefUncached(dirsOf(commonDir), chain.at(-1)!);
    if (value === null) return { chain, oid: null };
    if (value.oid !== undefined) return { chain, oid: value.oid };
    chain.push(value.target);
    if (chain.length > MAX_SYMREFS) {
      throw new AgentqError(
        "repository-corrupt",
        `Ref ${ref} is a symbolic ref that loops or is nested too deeply.`,
      );
    }
  }
}

/** The refs whose current value differs from the update's old value. It takes no locks. */
export function movedRefs(commonDir: string, updates: readonly RefUpdate[]): string[] {
  return updates
    .filter(({ ref, old }) => resolveRef(commonDir, ref).oid !== old)
    .map(({ ref }) => ref);
}

/**
 * Locks the refs and checks their values. With `life`, a liveness marker in the repository, other containers
 * can tell if the locks are stale. The marker must outlive the locks.
 * @throws `ref-locked`, `io-error`
 */
export async function prepareRefs(
  host: RefHost,
  updates: readonly RefUpdate[],
  options: { signal?: AbortSignal; lockTimeoutMs?: number; life?: Life | null } = {},
): Promise<Preparation> {
  const { commonDir } = host;
  const life = options.life ?? null;
  const scope = { lives: commonDir, life };
  const { refsDirectory = join(commonDir, "refs"), sharedMode } = host;
  const within = { base: refsDirectory, sharedMode };
  let { text, nonce } = newLockText(life);
  const deadline = performance.now() + (options.lockTimeoutMs ?? LOCK_TIMEOUT_MS);
  const held: string[] = [];
  const release = () => releaseEach(held.splice(0).reverse(), nonce);
  try {
    for (;;) {
      const before = updates.map(({ ref }) => resolveRef(commonDir, ref));
      const chains = before.map(({ chain }) => chain);
      for (const { chain, oid } of before) {
        const above = oid === null ? refAbove(commonDir, chain.at(-1)!) : null;
        if (above) return { status: "conflict", ref: chain[0]!, reason: `${above} is a ref` };
      }
      const names = [...new Set(chains.flat())].sort();
      life?.note(names.map((name) => `${name}.lock`));
      for (const name of names) {
        const lock = `${fileOf(host, name)}.lock`;
        for (
          let wait = 1;
          createLock(lock, text, within) === "exists";
          wait = Math.min(wait * 2, 32)
        ) {
          if (removeUnreleased(lock) || breakStaleLock(lock, scope)) continue;
          const moved = movedRefs(commonDir, updates);
          if (moved.length > 0) {
            release();
            return { status: "lost", refs: moved };
          }
          if (performance.now() >= deadline) throw lockedError(name, lock, commonDir);
          await systemClock.sleep(1 + systemClock.random() * (wait + 1), options.signal);
        }
        held.push(lock);
      }
      const now = updates.map(({ ref }) => resolveRef(commonDir, ref));
      // A symbolic ref may have been retargeted before we locked it.
      if (now.some(({ chain }, i) => chain.join() !== chains[i]!.join())) {
        release();
        ({ text, nonce } = newLockText(life));
        continue;
      }
      const lost = updates.filter(({ old }, i) => now[i]!.oid !== old).map(({ ref }) => ref);
      if (lost.length > 0) {
        release();
        return { status: "lost", refs: lost };
      }
      const targets = updates.map((update, i) => ({ ...update, ref: now[i]!.chain.at(-1)! }));
      for (const { ref, old } of targets) {
        const reason = old === null ? refBelow(commonDir, ref) : null;
        if (reason) {
          release();
          return { status: "conflict", ref, reason };
        }
      }
      return createPrepared(host, targets, release);
    }
  } catch (error) {
    release();
    throw error;
  }
}

function lockedError(ref: string, lock: string, lives: string): AgentqError {
  const owner = readLock(lock);
  const who = describeOwner(owner, lives);
  return new AgentqError("ref-locked", `${ref} is locked: ${who} (${lock}).`, {
    hint: adviseOnLock(owner, lock, lives),
    details: { ref, lock, ...(typeof owner === "object" ? { owner } : {}) },
  });
}

/** The existing ref whose name is a parent directory of `name`, or null. */
function refAbove(commonDir: string, name: string): string | null {
  const parts = name.split("/");
  for (let length = 2; length < parts.length; length++) {
    const above = parts.slice(0, length).join("/");
    if (statSync(join(commonDir, above), { throwIfNoEntry: false })?.isDirectory()) continue;
    if (isRefName(above) && readRefUncached(dirsOf(commonDir), above) !== null) return above;
  }
  return null;
}

/** Describes refs below `name` that prevent its creation, or returns null. Removes empty directories at its path. */
function refBelow(commonDir: string, name: string): string | null {
  const packed = withPackedRefs(commonDir, (refs) => refs.list(`${name}/`)[0]);
  if (packed) return `${packed.name} is a ref`;
  return removeEmpty(join(commonDir, name)) ? null : `there are refs below ${name}/`;
}

/** Removes a tree of empty directories. Returns false if it contains a file. @throws `io-error` */
function removeEmpty(path: string): boolean {
  try {
    for (const entry of readdirSync(path, { withFileTypes: true })) {
      if (!entry.isDirectory() || !removeEmpty(join(path, entry.name))) return false;
    }
    rmdirSync(path);
    return true;
  } catch (cause) {
    const errno = errnoOf(cause);
    if (errno === "ENOENT" || errno === "ENOTDIR") return true;
    if (errno === "ENOTEMPTY" || errno === "EEXIST") return false;
    throw cause instanceof AgentqError ? cause : ioError("remove", path, cause);
  }
}

/** The path of a ref's file, or of a directory of refs. */
const fileOf = ({ commonDir, refsDirectory }: RefHost, name: string) =>
  refsDirectory !== undefined && /^refs(\/|$)/.test(name)
    ? refsDirectory + name.slice("refs".length)
    : join(commonDir, name);

const valuePath = (host: RefHost, ref: string) => {
  const path = fileOf(host, ref);
  const slash = path.lastIndexOf("/") + 1;
  return `${path.slice(0, slash)}.${path.slice(slash)}.agentq.lock`;
};

function createPrepared(
  host: RefHost,
  targets: readonly RefUpdate[],
  release: () => void,
): PreparedRefs {
  const { commonDir } = host;
  const values = targets.map(({ ref }) => valuePath(host, ref));
  const open: number[] = [];
  let staged = false;
  let moved = 0;
  const end = () => {
    for (const fd of open.splice(0)) {
      try {
        closeSync(fd);
      } catch {
        // The file has already been synced, or is about to be discarded.
      }
    }
    if (staged) values.slice(moved).forEach(discard);
    release();
  };
  const failed = (cause: unknown) => {
    if (cause instanceof AgentqError) return cause;
    const code = (cause as { code?: string }).code;
    return new AgentqError("io-error", `Cannot write refs in ${commonDir} (${code ?? cause}).`, {
      cause,
    });
  };
  const stage = () => {
    staged = true;
    targets.forEach(({ new: oid }, i) => {
      // A killed process, perhaps another user's, may have left this file. Do not reuse it.
      removeFile(values[i]!);
      const fd = openSync(values[i]!, "wx", 0o666);
      open.push(fd);
      writeAll(fd, new TextEncoder().encode(`${oid}\n`));
      share(fd, host.sharedMode);
    });
    return [...open];
  };
  return {
    status: "prepared",
    release: end,
    commit() {
      try {
        for (const fd of stage()) fsyncSync(fd);
        const head = headTarget(commonDir);
        for (const target of targets) appendReflogs(host, target, target.ref === head);
        for (const [i, { ref }] of targets.entries()) {
          const path = fileOf(host, ref);
          try {
            renameSync(values[i]!, path);
          } catch (cause) {
            // A git process may have created an empty directory at this path since the check.
            if (!removeEmpty(path)) throw cause;
            renameSync(values[i]!, path);
          }
          moved++;
        }
        syncDirectories(host, targets);
        return null;
      } catch (cause) {
        if (moved > 0) return { moved, cause };
        throw failed(cause);
      } finally {
        end();
      }
    },
  };
}

/**
 * Makes the renames durable. For new refs it syncs the parents up to `refs/`, because this transaction may have
 * created directories.
 */
function syncDirectories(host: RefHost, targets: readonly RefUpdate[]): void {
  const directories = new Set<string>();
  for (const { ref, old } of targets) {
    let directory = dirname(ref);
    directories.add(directory);
    while (old === null && directory !== "refs") {
      directory = dirname(directory);
      directories.add(directory);
    }
  }
  for (const directory of directories) fsyncDirectory(fileOf(host, directory));
}

function appendReflogs(host: RefHost, update: RefUpdate, isHead: boolean): void {
  for (const name of isHead ? [update.ref, "HEAD"] : [update.ref]) {
    const path = join(host.commonDir, "logs", name);
    if (!existsSync(path)) {
      if (!host.logs(name)) continue;
      removeEmpty(path);
      makeSharedDirectory(host.commonDir, dirname(path), host.sharedMode);
    }
    const line = `${
      update.old ?? formatOf(update.new).zero
    } ${update.new} ${host.identity()} ${reflogTime()}\tpush\n`;
    const fd = openSync(path, "a", 0o666);
    try {
      writeAll(fd, new TextEncoder().encode(line));
      share(fd, host.sharedMode);
    } finally {
      closeSync(fd);
    }
  }
}

function share(fd: number, sharedMode: number): void {
  if (sharedMode) fchmodSync(fd, sharedBits(fstatSync(fd).mode & 0o7777, sharedMode));
}

function headTarget(commonDir: string): string | null {
  try {
    return /^ref:\s*(\S+)/.exec(readFileSync(join(commonDir, "HEAD"), "latin1"))?.[1] ?? null;
  } catch {
    return null;
  }
}
