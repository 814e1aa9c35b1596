/** One lock (ref-lock.ts) with a liveness marker of its own, so that its owner can be proved dead without a pid. */
import { relative } from "node:path";
import { showLife } from "../../../platform/process/liveness.ts";
import { removeLocksOf, visitDeadLives } from "./orphans.ts";
import {
  breakStaleLock,
  createLock,
  type LivenessScope,
  type LockBase,
  newLockText,
  readLock,
  releaseLock,
} from "./ref-lock.ts";

export interface SingleLock {
  readonly text: string;
  readonly nonce: string;
  /** Leaves the lock alone if it has changed hands. @throws `io-error` */
  release(): void;
}

/** The first note of a marker that only locks name. A push's marker is also named by its packs. */
const LOCKS_ONLY = "locks only";

/**
 * Takes the lock, or returns null if its owner cannot be proved dead.
 * @param lives the directory of markers, which contains the lock at some depth
 * @throws `io-error`
 */
export function takeSingleLock(
  path: string,
  lives: string,
  within: LockBase | null = null,
): SingleLock | null {
  const life = showLife(lives, (mode) => mode);
  life?.note([LOCKS_ONLY, relative(lives, path)]);
  const lock = takeLock(path, { lives, life }, within);
  if (lock === null) return null;
  visitDeadLives(lives, (dead) => {
    for (const ended of dead) if (ended.notes[0] === LOCKS_ONLY) removeLocksOf(ended, lives, life);
  });
  return lock;
}

/** Like {@link takeSingleLock}, with the caller's marker, if any. That ends with the lock. */
export function takeLock(
  path: string,
  scope: LivenessScope | undefined,
  within: LockBase | null = null,
): SingleLock | null {
  const life = scope?.life;
  const { text, nonce } = newLockText(life);
  let isTaken = false;
  try {
    while (createLock(path, text, within) === "exists") {
      if (!breakStaleLock(path, scope)) return null;
    }
    isTaken = true;
  } finally {
    if (!isTaken) life?.end();
  }
  return {
    text,
    nonce,
    release() {
      try {
        const owner = readLock(path);
        if (typeof owner === "object" && owner.nonce === nonce) releaseLock(path);
        life?.end();
      } finally {
        life?.abandon();
      }
    },
  };
}
