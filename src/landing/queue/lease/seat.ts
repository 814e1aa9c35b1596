/**
 * One process's part in the election. It may take the lock if the lock is free, if its holder is known to
 * be dead, or if the holder has not renewed it for one ttl by this process's own clock. `decide` may also take it early.
 */
import { AgentqError, isAgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import { NO_TIP } from "../chain/messages.ts";
import { isLocked } from "../chain/push.ts";
import { LOCKED_MS } from "../chain/push-retry.ts";
import { lockLost, type Queue, readSnapshot, type Snapshot } from "../chain/snapshot.ts";
import { readControl } from "./control.ts";
import { type HeldLock, hold, holderOf, type LockOptions } from "./held-lock.ts";
import type { LanderLiveness } from "./lander-liveness.ts";
import { acquireLock, createLockWatch, mayTakeEarly, ttlOf } from "./lock.ts";
import type { LockReservation } from "./reservation.ts";
import { isRateLimit } from "../../../git/transport/protocol/rate-limit.ts";
import { isThrottled, sinceRateLimit } from "../chain/throttling.ts";
import { describeProcess } from "../chain/process-name.ts";

/** How long releasing the lock may take, in milliseconds: normally, and once this call is aborted. */
const RELEASE_MS = 20_000;
const STOPPED_RELEASE_MS = 5000;
/** How long a process in this state directory may be about to take the lock before another one tries too. */
const NEIGHBOUR_MS = 3000;
/** The minimum number of ineffective pushes before the origin counts as stuck, however much time has passed. */
const MIN_FAILED_PUSHES = 5;

export type LockState =
  | { readonly state: "ours" | "free" }
  /** `silentMs` is how long the lock has not changed. Only a lock that may be taken early has it. */
  | {
    readonly state: "taken";
    readonly holder: string;
    readonly silentMs?: number;
    /** The holder runs in this state directory, so it sees the same runs. */
    readonly isNeighbour?: boolean;
  }
  /** `why` says what happened to the holder. */
  | { readonly state: "stale"; readonly why: string; readonly isDeath: boolean };

export interface SeatOptions extends LockOptions {
  readonly signal: AbortSignal;
  readonly watch?: boolean;
  readonly signs?: LanderLiveness;
  readonly reservation?: LockReservation;
  readonly onProgress?: (text: string) => void;
}

export interface Seat {
  /** The lock, from `take` until `release`. Its signal says whether it was lost meanwhile. */
  held(): HeldLock | null;
  /** Reads the refs. A holder does so between two renewals, and adopts the control state. */
  read(): Promise<Snapshot>;
  look(snapshot: Snapshot): Promise<LockState>;
  /** The process in this state directory that is taking the lock right now. Only one of the two pushes could win. */
  rival(snapshot: Snapshot): string | null;
  /** Returns why it did not get the lock, or null. @throws `ref-locked`, `origin-stuck` */
  take(snapshot: Snapshot, lock: LockState): Promise<string | null>;
  /**
   * Acts as the holder of a free lock without a push. Every push of a holder is leased on the lock's head
   * and names the holder, so the first one that wins takes the lock. Returns false unless the lock is free.
   */
  assume(snapshot: Snapshot): Promise<boolean>;
  release(): Promise<void>;
  /** For an idle queue: releases a lock that this process could not release before. */
  releaseAgain(snapshot: Snapshot): Promise<void>;
}

export function createSeat(queue: Queue, options: SeatOptions): Seat {
  const { clock, signal, signs, me, ttl } = options;
  const watch = createLockWatch(clock);
  const rivalWatch = createLockWatch(clock);
  let held: HeldLock | null = null;
  /** If true, a lock entry that names us comes from an earlier step that could not release the lock. */
  let hasAcquired = false;

  /** Since when the lock's ref has been locked on the origin, with the same head. */
  let locked: { head: Oid | null; since: number } | null = null;
  /** Pushes to the lock that had no effect, with the same head. */
  let failed: { head: Oid | null; since: number; tries: number } | null = null;

  /** Counts an ineffective push and returns a progress message. @throws `origin-stuck` after a minute of them */
  function hadNoEffect(head: Oid | null, fault?: AgentqError): string {
    if (failed?.head !== head) failed = { head, since: clock.monotonic(), tries: 0 };
    const cause = fault ? `: ${fault.message.replace(/\.$/, "")}` : "";
    const message = `pushes to ${queue.names.lock} have no effect${cause}`;
    const isLong = ++failed.tries >= MIN_FAILED_PUSHES &&
      clock.monotonic() - failed.since >= LOCKED_MS;
    if (!isLong || options.watch) return message;
    throw new AgentqError("origin-stuck", message, {
      hint: "Check the connection, any proxy, and the origin's log. Queued tickets stay queued.",
      cause: fault,
    });
  }

  /** The lock, or why we did not get it. @throws `ref-locked` when the ref has been locked for a minute */
  async function acquire(snapshot: Snapshot, lock: LockState): Promise<HeldLock | string> {
    const isDeath = lock.state === "taken" || lock.state === "stale" && lock.isDeath;
    const asked = clock.monotonic();
    hasAcquired = true;
    try {
      let why = "another lander was faster";
      const onNothing = (fault?: AgentqError) => why = hadNoEffect(snapshot.lockHead, fault);
      const held = await acquireLock(
        queue,
        snapshot,
        { clock, me, ttl, isDeath, onNothing, isDeferrable: isDeath },
        signal,
      );
      locked = null;
      return held ?? why;
    } catch (error) {
      if (isDeath && isRateLimit(error) && isThrottled(queue)) {
        return "the origin is limiting pushes";
      }
      if (!isAgentqError(error) || !isLocked(error)) throw error;
      const head = snapshot.lockHead;
      if (locked?.head !== head) locked = { head, since: asked };
      if (clock.monotonic() - locked.since >= LOCKED_MS) throw error;
      return error.message;
    }
  }

  function lead(lock: HeldLock): void {
    [held, hasAcquired] = [lock, true];
    signs?.tidy();
  }

  async function release(): Promise<void> {
    const lock = held;
    if (lock === null) return;
    held = null;
    const timeout = new AbortController();
    const began = clock.monotonic();
    // The release confirms the last landing and lets the next one go, so it waits for a rate limit.
    const timer = setInterval(() => {
      const mayWait = isThrottled(queue) && !signal.aborted && clock.monotonic() - began < ttl;
      if (!mayWait) timeout.abort();
    }, signal.aborted ? STOPPED_RELEASE_MS : RELEASE_MS);
    timer.unref?.();
    const isReleased = await lock.release(timeout.signal);
    clearInterval(timer);
    // If the lock still names us, this machine's other processes learn from the liveness file that we left.
    if (isReleased) signs?.hide();
    else signs?.leave();
  }

  return {
    held: () => held,
    release,
    read() {
      const lock = held;
      return lock === null ? readSnapshot(queue, signal) : lock.exclusive(async () => {
        const snapshot = await lock.read(signal);
        await lock.observe(snapshot);
        return snapshot;
      });
    },
    async look(snapshot) {
      const reserved = await options.reservation?.take(snapshot);
      if (reserved) lead(reserved);
      if (held !== null) return { state: "ours" };
      const holder = holderOf(snapshot.lock);
      const quiet = watch.unchangedFor(snapshot.lockHead);
      if (holder === null || hasAcquired && holder === me) return { state: "free" };
      const life = signs?.ask(holder) ?? "unknown";
      if (life === "gone" || life === "left") {
        return {
          state: "stale",
          why: `${describeProcess(holder)} has ended`,
          isDeath: life === "gone",
        };
      }
      // A holder that is alive on this machine gets a whole ttl, because its renewal may be late after a suspend.
      const seen = life === "unknown" && signs
        ? signs.unchangedFor(snapshot.lockHead!, quiet)
        : quiet;
      // The holder may have waited for the same rate limit, so it gets time to push first.
      const unthrottled = sinceRateLimit(queue);
      if (seen < ttlOf(snapshot.lock, ttl) || unthrottled < ttl / 2) {
        return {
          state: "taken",
          holder,
          ...(mayTakeEarly(snapshot.lock, ttl) && { silentMs: Math.min(seen, unthrottled) }),
          ...(life === "alive" && { isNeighbour: true }),
        };
      }
      const seconds = (seen / 1000).toFixed(1).replace(/\.0$/, "");
      return {
        state: "stale",
        why: `${describeProcess(holder)} has been quiet for ${seconds} s`,
        isDeath: true,
      };
    },
    rival({ lock, lockHead }) {
      const other = signs?.neighbour?.();
      if (other === undefined || other === holderOf(lock)) return null;
      return rivalWatch.unchangedFor(lockHead) < NEIGHBOUR_MS ? other : null;
    },
    async take(snapshot, lock) {
      signs?.show(me);
      const got = await acquire(snapshot, lock);
      if (typeof got === "string") {
        signs?.hide();
        return got;
      }
      const lost = lockLost(queue, snapshot);
      if (lost !== null) options.onProgress?.(lost);
      if (lock.state === "stale") options.onProgress?.(`${lock.why}: taking over`);
      if (lock.state === "taken") {
        options.onProgress?.(
          `${describeProcess(lock.holder)} has not published the result: taking over`,
        );
      }
      lead(got);
      return null;
    },
    async assume({ lock, tip }) {
      if (lock === null || holderOf(lock) !== null) return false;
      const control = { ...await readControl(queue, lock, signal), tip: tip ?? NO_TIP, ttl };
      const heads = { head: lock.oid, before: lock.parents[0] ?? null };
      signs?.show(me);
      lead(
        hold(queue, options, { ...heads, control, started: clock.monotonic(), interrupted: null }),
      );
      return true;
    },
    async releaseAgain(snapshot) {
      if (!hasAcquired || holderOf(snapshot.lock) !== me) return;
      // The lock will expire anyway, so an error is ignored.
      held = await acquireLock(queue, snapshot, { ...options, isDeath: false }, signal)
        .catch((error) => isAgentqError(error) ? null : Promise.reject(error));
      await release();
    },
  };
}
