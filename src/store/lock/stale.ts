/** Removes a stale lock, but only if its owner is proved dead or an operator confirms it. */
import { dirname, join } from "node:path";
import { AgentqError } from "../../errors.ts";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";
import { processIdentity } from "../../platform/process/host.ts";
import { lstatOrNull } from "../admit.ts";
import {
  type Announcement,
  announcements,
  announcerLiveness,
  isOfToken,
  listDirectory,
} from "./announcements.ts";
import { releaseOrKeep, tryExclusive } from "./exclusive.ts";
import { holderLiveness, isStillThere, type ObservedLock, observeLock } from "./observed-lock.ts";
import { LOCK_NAME } from "../layout.ts";
import { shellWord } from "../../platform/process/shell-word.ts";
import type { StoreSite } from "../sites.ts";
import type { StorePlatform } from "../types.ts";

/** The evidence that the owner is dead: proof from the kernel, or an operator's confirmation of the lock's token. */
export type UnlockProof = "proved" | { readonly ownerToken: string };

/**
 * Removes the observed lock, and no other, if its owner is dead.
 * @returns false if the lock has already gone or another process is removing it
 * @throws `unlock-refused` if the owner is running or cannot be proved dead
 */
export function removeStaleLock(
  platform: StorePlatform,
  observed: ObservedLock,
  proof: UnlockProof,
  depth = 0,
): boolean {
  if (!isStillThere(platform, observed) || !provedGone(platform, observed, proof)) return false;
  const recovery = recoveryPath(observed);
  const held = tryExclusive(platform, recovery);
  if (held === null) {
    const other = observeLock(platform, recovery);
    // Leave the lock to a running recovery. If that recovery died, remove its lock first, in the same way.
    if (other === null || holderLiveness(platform, other) === "alive") return false;
    if (depth === MAX_DEPTH) {
      throw new AgentqError(
        "unlock-refused",
        `several processes died while recovering the lock ${observed.path}`,
        {
          hint: `Inspect the files whose names start with ${observed.path}.`,
          details: { path: other.path },
        },
      );
    }
    removeStaleLock(platform, other, "proved", depth + 1);
    return removeStaleLock(platform, observed, proof, depth + 1);
  }
  try {
    if (!isStillThere(platform, observed)) return false;
    // A lock without a readable owner has no unique token, so repeat the proof while holding the recovery lock.
    if (!provedGone(platform, observed, proof)) return false;
    remove(platform, "unlock.remove-lock", observed.path);
    const left = announcements(platform, observed.path);
    if (observed.owner === null) removeDeadAnnouncements(platform, left);
    else {
      const own = left.filter((one) => isOfToken(one, observed.token));
      for (const one of own) removeAnnouncement(platform, one);
    }
    return true;
  } finally {
    releaseOrKeep(platform, held);
  }
}

/** The limit on nested recoveries that died. More than a few indicate a fault. */
const MAX_DEPTH = 8;

/** Lists the locks in the namespace: the transfer lock and any recovery locks. */
export function findLocks(platform: StorePlatform, namespace: string): ObservedLock[] {
  const locks: ObservedLock[] = [];
  for (const name of listDirectory(platform, namespace)) {
    if (name !== LOCK_NAME && !RECOVERY_NAME.test(name)) continue;
    const lock = observeLock(platform, join(namespace, name));
    if (lock !== null) locks.push(lock);
  }
  return locks;
}

/**
 * Removes the announcements of processes that are proved dead, and returns their number. An empty announcement from
 * another boot or machine is kept, however old. If its process were alive and its lock still empty, a dead process's
 * announcement would wrongly prove that lock stale.
 * @param because `vouched`: an operator has confirmed that those can be removed too. `locked`: the caller holds the
 * transfer lock, so an announcement that contains a state belongs to a transaction that will never commit.
 */
export function removeDeadAnnouncements(
  platform: StorePlatform,
  announced: readonly Announcement[],
  because?: "vouched" | "locked",
): number {
  let removed = 0;
  for (const one of announced) {
    const liveness = announcerLiveness(
      platform,
      one,
      () => removed += removeAnnouncement(platform, one),
    );
    if (liveness !== "unknown") continue;
    if (because !== "vouched") {
      const filled = (lstatOrNull(platform.files, one.path)?.size ?? 0) > 0;
      if (because !== "locked" || !filled) continue;
    }
    removed += removeAnnouncement(platform, one);
  }
  return removed;
}

/** Returns the number of removed files, which is 0 if the file is already gone. */
function remove(platform: StorePlatform, site: StoreSite, path: string): 0 | 1 {
  try {
    platform.files.unlink(site, path);
    return 1;
  } catch (error) {
    if (errnoOf(error) !== "ENOENT") throw ioError("remove", path, error);
    return 0;
  }
}

const removeAnnouncement = (platform: StorePlatform, { path }: Announcement): 0 | 1 =>
  remove(platform, "unlock.remove-announcement", path);

const RECOVERY_NAME = /^\.state-transfer\.lock\.recover-(?:[0-9a-f]{32}|unreadable-[0-9]+)$/;

export function isRecoveryName(name: string): boolean {
  return RECOVERY_NAME.test(name);
}

/** The path of the recovery lock. Tokens are unique, so nested recoveries need no longer names. */
function recoveryPath(lock: ObservedLock): string {
  return join(dirname(lock.path), `${LOCK_NAME}.recover-${lock.token}`);
}

/** Returns true if the owner is dead, or false if the lock has disappeared. Otherwise throws `unlock-refused`. */
function provedGone(platform: StorePlatform, lock: ObservedLock, proof: UnlockProof): boolean {
  if (proof !== "proved" && proof.ownerToken !== lock.token) {
    throw new AgentqError(
      "unlock-refused",
      `${lock.path} belongs to owner token ${lock.token}, not ${JSON.stringify(proof.ownerToken)}`,
      { details: { path: lock.path, ownerToken: lock.token } },
    );
  }
  const liveness = holderLiveness(platform, lock);
  if (liveness === "gone") return true;
  // An operator's confirmation replaces a missing proof, but never overrides proof that the owner is alive.
  if (liveness === "unknown" && proof !== "proved") return true;
  if (!isStillThere(platform, lock)) return false;
  throw new AgentqError(
    "unlock-refused",
    `${lock.path} is held by ${describeOwner(lock)}: ${WHY[liveness]}`,
    {
      hint: liveness === "alive"
        ? "Wait for that process to finish, or stop it. If it runs in a container, the pid is " +
          "the one inside that container."
        : "Make sure that no process uses this store, then run: agentq store unlock --store " +
          `${shellWord(dirname(dirname(lock.path)))} --owner-token ${lock.token} ` +
          "--i-have-checked",
      details: { path: lock.path, ownerToken: lock.token, liveness, owner: lock.owner },
    },
  );
}

const WHY = {
  alive: "that process is running",
  unknown: "agentq cannot prove that the owner has exited",
} as const;

/** Whether the lock has this host's name and another boot ID. This is no proof, as host names are not unique. */
export function isOfEarlierBoot({ owner }: ObservedLock): boolean {
  const { host, bootId } = processIdentity();
  return owner?.host === host && !!owner.bootId && !!bootId && owner.bootId !== bootId;
}

/** Describes the owner for use in messages. */
export function describeOwner(lock: ObservedLock): string {
  const { owner } = lock;
  if (owner === null) return "an unknown owner (the lock file is empty or incomplete)";
  return `process ${owner.pid} on ${JSON.stringify(owner.host)} since ${
    JSON.stringify(owner.createdAt)
  }` + (isOfEarlierBoot(lock) ? ", apparently from before a reboot" : "");
}
