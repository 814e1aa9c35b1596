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
 *
 * file-transaction.ts does the writing. With reftable, all refs have one lock, and table-transaction.ts moves them at once.
 */
import { statSync } from "node:fs";
import { join } from "node:path";
import { AgentqError } from "../../../errors.ts";
import { systemClock } from "../../../platform/clock.ts";
import type { Life } from "../../../platform/process/liveness.ts";
import { withPackedRefs } from "../../refs/packed-refs.ts";
import { refStorageAt } from "../../refs/ref-storage.ts";
import { isRefName } from "../../refs/ref-name.ts";
import { listRefs, readRefUncached, type RefDirectories } from "../../refs/refs.ts";
import { stackOf } from "../../refs/reftable/read.ts";
import { forgetStack } from "../../refs/reftable/stack.ts";
import type { ObjectReader, Oid, RefUpdate } from "../../types.ts";
import {
  adviseOnLock,
  breakStaleLock,
  createLock,
  describeOwner,
  newLockText,
  readLock,
} from "./ref-lock.ts";
import { fileOf, preparedFiles, removeEmpty } from "./file-transaction.ts";
import { preparedTable } from "./table-transaction.ts";
import { releaseEach, removeUnreleased } from "./unreleased.ts";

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
  /** The value of `reftable.blockSize`. */
  readonly blockSize?: number;
  /** Lets a table record what an annotated tag leads to. */
  readonly objects?: ObjectReader;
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
const dirsOf = (commonDir: string): RefDirectories => ({
  gitDir: commonDir,
  commonDir,
  refStorage: refStorageAt(commonDir),
});

/** The file whose lock guards this ref, relative to the repository. */
export const guardingFile = (commonDir: string, ref: string): string =>
  refStorageAt(commonDir) === "reftable" ? "reftable/tables.list" : ref;

/** Follows symbolic refs. Returns the names visited, from `ref` to the final target, and that target's value. */
export function resolveRef(commonDir: string, ref: string): { chain: string[]; oid: Oid | null } {
  const chain = [ref];
  const dirs = dirsOf(commonDir);
  for (;;) {
    const value = readRefUncached(dirs, chain.at(-1)!);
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
  const dirs = dirsOf(commonDir);
  const isTable = dirs.refStorage === "reftable";
  const { refsDirectory = join(commonDir, "refs"), sharedMode } = host;
  if (isTable) forgetStack(stackOf(dirs, "HEAD"));
  const within = isTable ? null : { base: refsDirectory, sharedMode };
  let { text, nonce } = newLockText(life);
  const deadline = performance.now() + (options.lockTimeoutMs ?? LOCK_TIMEOUT_MS);
  const held: string[] = [];
  const release = () => releaseEach(held.splice(0).reverse(), nonce);
  try {
    for (;;) {
      const before = updates.map(({ ref }) => resolveRef(commonDir, ref));
      const chains = before.map(({ chain }) => chain);
      for (const { chain, oid } of before) {
        const above = oid === null ? refAbove(dirs, chain.at(-1)!) : null;
        if (above) return { status: "conflict", ref: chain[0]!, reason: `${above} is a ref` };
      }
      const guarded = new Map(
        chains.flat().sort().map((name) => [guardingFile(commonDir, name), name]),
      );
      life?.note([...guarded.keys()].map((file) => `${file}.lock`));
      for (const [file, name] of guarded) {
        const lock = `${fileOf(host, file)}.lock`;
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
        const reason = old === null
          ? (isTable ? tableConflict(dirs, ref, targets) : refBelow(commonDir, ref))
          : null;
        if (reason) {
          release();
          return { status: "conflict", ref, reason };
        }
      }
      return isTable
        ? preparedTable(host, dirs, targets, release)
        : preparedFiles(host, targets, release);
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
function refAbove(dirs: RefDirectories, name: string): string | null {
  const parts = name.split("/");
  for (let length = 2; length < parts.length; length++) {
    const above = parts.slice(0, length).join("/");
    const isFolder = dirs.refStorage === "files" &&
      statSync(join(dirs.commonDir, above), { throwIfNoEntry: false })?.isDirectory();
    if (!isFolder && isRefName(above) && readRefUncached(dirs, above) !== null) return above;
  }
  return null;
}

/** Describes refs below `name` that prevent its creation, or returns null. Removes empty directories at its path. */
function refBelow(commonDir: string, name: string): string | null {
  const packed = withPackedRefs(commonDir, (refs) => refs.list(`${name}/`)[0]);
  if (packed) return `${packed.name} is a ref`;
  return removeEmpty(join(commonDir, name)) ? null : `there are refs below ${name}/`;
}

/** Describes a ref above or below `name`, or returns null. Unlike a folder, a table would hold both. */
function tableConflict(
  dirs: RefDirectories,
  name: string,
  targets: readonly RefUpdate[],
): string | null {
  const other = refAbove(dirs, name) ?? listRefs(dirs, [`${name}/`])[0]?.name ??
    targets.find(({ ref }) => ref.startsWith(`${name}/`))?.ref;
  return other ? `${other} is a ref` : null;
}
