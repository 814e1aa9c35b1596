/** The store's lock file, which lets only one transaction run at a time across all processes. */
import { AgentqError, isAgentqError } from "../../errors.ts";
import { throwIfAborted } from "../../platform/clock.ts";
import { startWaiting } from "../../platform/waiting.ts";
import { type ExclusiveFile, releaseLeftovers, tryExclusive } from "./exclusive.ts";
import { holderLiveness, type ObservedLock, observeLock } from "./observed-lock.ts";
import { shellWord } from "../../platform/process/shell-word.ts";
import { describeOwner, isOfEarlierBoot, removeStaleLock } from "./stale.ts";
import type { StorePlatform } from "../types.ts";

export interface LockWait {
  readonly timeoutMs: number;
  readonly recoverStale: boolean;
  /** The store's root, for the command in the error's hint. */
  readonly root: string;
  /** Aborts the wait with the signal's reason. A free lock is taken even after an abort. */
  readonly signal?: AbortSignal | undefined;
}

const SHORTEST_PAUSE_MS = 1;
const LONGEST_PAUSE_MS = 50;
/** How often a waiter checks again whether the same owner has died. */
const PROOF_INTERVAL_MS = 250;
/** A running process normally holds the lock for less than this. */
export const MOMENT_MS = 2_000;

/**
 * Waits for the lock, with jittered backoff and a timeout. A lock is never broken because of its age.
 * @throws `store-locked` with the owner and the recovery command; at once if the owner is dead and `recoverStale` is
 * off
 */
export async function acquireLock(
  platform: StorePlatform,
  path: string,
  wait: LockWait,
): Promise<ExclusiveFile> {
  const started = performance.now();
  let pause = SHORTEST_PAUSE_MS;
  let provedAt = -Infinity;
  let seenAt = started;
  let provedToken: string | null = null;
  let observed: ObservedLock | null = null;
  const waiting = startWaiting();
  try {
    while (true) {
      // Retry on every pass, because the holder may be in this process and may have failed to release.
      releaseLeftovers(platform);
      // An attempt creates files, so only observe the lock while it is known to be held.
      if (observed === null) {
        const held = tryExclusive(platform, path);
        if (held !== null) return held;
      }
      observed = observeLock(platform, path);
      const now = performance.now();
      const expired = now - started >= wait.timeoutMs;
      if (observed === null) {
        if (expired) throw locked(wait, path, null, "unknown");
        continue;
      }
      if (observed.token !== provedToken || now - provedAt >= PROOF_INTERVAL_MS || expired) {
        if (observed.token !== provedToken) seenAt = now;
        provedToken = observed.token;
        provedAt = now;
        const liveness = holderLiveness(platform, observed);
        if (liveness === "gone") {
          if (!wait.recoverStale) throw locked(wait, path, observed, liveness);
          if (recover(platform, observed)) {
            observed = null;
            continue;
          }
        }
        // Wait briefly even then, because a virtual machine with the same host name looks like an earlier boot.
        const isFutile = now - seenAt >= MOMENT_MS && isOfEarlierBoot(observed);
        if (expired || isFutile) throw locked(wait, path, observed, liveness);
      }
      throwIfAborted(wait.signal);
      const holder = observed;
      waiting.still(() => `waiting for the store's lock, held by ${describeOwner(holder)}`);
      await platform.sleep(pause * (0.5 + Math.random()));
      pause = Math.min(pause * 1.5, LONGEST_PAUSE_MS);
    }
  } finally {
    waiting.over();
  }
}

/** Tries to remove a stale lock. Returns false if that is refused, as when a recovery lock cannot be proved stale. */
function recover(platform: StorePlatform, observed: ObservedLock): boolean {
  try {
    return removeStaleLock(platform, observed, "proved");
  } catch (error) {
    if (isAgentqError(error, "unlock-refused")) return false;
    throw error;
  }
}

/** The error after waiting for a lock. `lock` is null if no holder was seen at the end. */
export function locked(
  wait: Pick<LockWait, "root" | "timeoutMs">,
  path: string,
  lock: ObservedLock | null,
  liveness: string,
): AgentqError {
  if (lock === null) {
    return new AgentqError(
      "store-locked",
      `timed out after ${wait.timeoutMs} ms waiting for the lock ${path}`,
    );
  }
  const store = `--store ${shellWord(wait.root)}`;
  const gone = liveness === "gone";
  return new AgentqError(
    "store-locked",
    `${path} is held by ${describeOwner(lock)}` + (gone ? ", which has exited" : ""),
    {
      hint: gone
        ? `The lock's owner has exited. Run agentq store unlock ${store}, or pass --recover-stale.`
        : liveness === "alive"
        ? "The lock's owner is still running. Wait and try again."
        : (isOfEarlierBoot(lock)
          ? "Once"
          : `Run agentq store unlock ${store}. If it cannot prove that the owner has exited, and`) +
          " you have made sure that no process uses the store, run: agentq store unlock " +
          `${store} --owner-token ${lock.token} --i-have-checked`,
      details: { path, ownerToken: lock.token, owner: lock.owner, liveness },
    },
  );
}
