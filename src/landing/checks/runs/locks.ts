/**
 * The locks of a run: its job slot, its key and its worktree. They have the format of worktree locks
 * (`<name>.lock` names the owner, `<name>.beat` is touched while it works), and they can change hands:
 *
 *   the caller takes them ─▶ the caller hands them to the child ─▶ the child adopts and releases them
 *
 * At each step a lock names a live process, and the death of that process frees it.
 */
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import {
  breakStaleLock,
  newLockText,
  ownerLiveness,
  readLock,
} from "../../../git/transport/file/ref-lock.ts";
import {
  BEAT_MS,
  replaceLock,
  SILENCE_MS,
  takeWorktreeLock,
} from "../../../git/worktree/worktree-lock.ts";
import { systemClock } from "../../../platform/clock.ts";
import { randomBytes } from "../../../platform/hash.ts";
import { hostProbe, processIdentity } from "../../../platform/process/host.ts";
import { endedLives, showLife } from "../../../platform/process/liveness.ts";
import { quietly } from "../../../platform/quietly.ts";

export interface Lock {
  readonly path: string;
  /** Does nothing to a lock that has changed hands. */
  release(): void;
}

/** The directory of liveness files, which prove the death of a run to processes in other containers. */
export const livesIn = (state: string): string => join(state, "runs", "lives");

const beatOf = (path: string): string => path.replace(/\.lock$/, ".beat");

/** The last heartbeat that this process saw on each lock, and since when by its monotonic clock. */
const watched = new Map<string, { beat: string; since: number }>();

/**
 * Whether a run holds the lock. An owner that is not proven dead loses it after {@link SILENCE_MS} without a
 * heartbeat: it may be suspended, on another machine, or from before a reboot. This process's wall clock
 * plays no part, because it may jump.
 */
export function isHeld(path: string, lives: string): boolean {
  const owner = readLock(path);
  const liveness = typeof owner === "object"
    ? ownerLiveness(owner, lives, dirname(path))
    : "unknown";
  if (owner === "absent" || liveness === "gone") {
    watched.delete(path);
    return false;
  }
  const touched = Math.max(mtimeOf(path), mtimeOf(beatOf(path)));
  const beat = `${owner === "foreign" ? "" : owner.nonce} ${touched}`;
  const now = systemClock.monotonic();
  if (watched.get(path)?.beat !== beat) watched.set(path, { beat, since: now });
  if (now - watched.get(path)!.since > SILENCE_MS) return false;
  if (liveness === "alive") return true;
  // Short calls never watch for long enough, so the file system's own clock tells the heartbeat's age.
  const probe = join(lives, "now");
  return !quietly(() => fs.writeFileSync(probe, "\n")) || mtimeOf(probe) - touched < SILENCE_MS;
}

const mtimeOf = (path: string): number =>
  fs.lstatSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;

/** Takes a lock, or returns null if it is held. @throws `io-error` */
export function takeLock(path: string, lives: string): Lock | null {
  const owner = readLock(path);
  if (owner !== "absent") {
    if (isHeld(path, lives)) return null;
    // Two processes may find the same stale lock. The slower one must not remove the faster one's new lock.
    const breaker = takeWorktreeLock(dirname(path), "takeover");
    if (breaker === null) return null;
    try {
      if (readLock(path) !== "absent" && !isHeld(path, lives)) fs.rmSync(path, { force: true });
    } finally {
      breaker.release();
    }
  }
  const lock = takeWorktreeLock(dirname(path), basename(path, ".lock"));
  return lock && { path, release: lock.release };
}

/** Frees the worktrees of runs that died with their container. A silent owner keeps its worktree. */
export function breakDeadLocks(directory: string, lives: string): void {
  quietly(() => {
    for (const name of fs.readdirSync(directory).filter((name) => name.endsWith(".lock"))) {
      breakStaleLock(join(directory, name), { lives, life: null });
    }
  });
}

/** Makes a child process the owner of locks that this process holds. */
export function handOver(paths: readonly string[], pid: number): void {
  const startTime = hostProbe().startTime(pid)?.ticks ?? null;
  const nonce = randomBytes(8).toString("hex");
  const owner = { agentq: "lock", nonce, ...processIdentity(), pid, startTime };
  for (const path of paths) replaceLock(path, JSON.stringify(owner));
}

/** Maintains the heartbeat of locks that this process took or was handed. `end` releases any that remain. */
export function adopt(
  paths: readonly string[],
  lives: string,
): { release(path: string): void; end(): void } {
  const life = showLife(lives, (mode) => mode);
  const { text, nonce } = newLockText(life);
  const isOurs = (path: string) => {
    const owner = readLock(path);
    return typeof owner === "object" &&
      (adopted.has(path) ? owner.nonce === nonce : owner.pid === process.pid);
  };
  const adopted = new Set<string>();
  const held = new Set(paths);
  for (const path of paths) {
    // On a full disk the lock keeps its old content, which also names this process.
    quietly(() => {
      replaceLock(path, text);
      adopted.add(path);
    });
  }
  const timer = setInterval(() => {
    for (const path of held) quietly(() => isOurs(path) && fs.writeFileSync(beatOf(path), nonce));
  }, BEAT_MS);
  timer.unref();
  const release = (path: string) => {
    if (held.delete(path) && isOurs(path)) quietly(() => fs.unlinkSync(path));
  };
  return {
    release,
    end() {
      clearInterval(timer);
      paths.forEach(release);
      life?.end();
    },
  };
}

/** Removes the liveness files of killed runs after a day, by when their locks have expired anyway. */
export function pruneLives(lives: string): void {
  for (const life of endedLives(lives)) {
    const file = `${lives}/agentq-life-${life.mark.split(":")[0]}`;
    quietly(() => Date.now() - fs.statSync(file).mtimeMs > 24 * 3600_000 && life.forget());
    life.leave();
  }
}
