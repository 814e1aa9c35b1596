/**
 * The lease that decides who lands, stored in the `lock` chain. This file acquires it, held-lock.ts renews and
 * releases it, and operator.ts pauses, resumes and cancels.
 *
 *     free ──acquire──▶ held ──renew every ttl/3──▶ held
 *      ▲                 │ │  another's entry with the same holder: adopt its control state
 *      │                 │ └─ another holder (checked every 5 s): LOST, stop at once
 *      └────release──────┘
 *     held, head unchanged for ttl by a waiter's monotonic clock ──takeover──▶ held by the waiter
 *     held, and nothing published for a decided ticket (decide-publish.ts) ──takeover──▶ held by the waiter
 *
 * Every push is conditional on the last head seen, so a holder that was suspended, disconnected or taken over
 * cannot publish. The abort signal only makes it stop sooner.
 */
import { type AgentqError, isAgentqError } from "../../../errors.ts";
import type { Clock } from "../../../platform/clock.ts";
import { type Control, lockCommit, readControl } from "./control.ts";
import { type HeldLock, hold, holderOf, type LockOptions } from "./held-lock.ts";
import type { LockEntry } from "../chain/chain.ts";
import { NO_TIP } from "../chain/messages.ts";
import type { Oid } from "../../../git/types.ts";
import { faultOf, isLocked, isTurnedDown, pushOnce, turnedDown } from "../chain/push.ts";
import { type Queue, readSnapshot, type Snapshot } from "../chain/snapshot.ts";

export const DEFAULT_TTL_MS = 120_000;

/** The cap on the ttl that a holder announces, so that a dead holder cannot block the queue for days. */
const MAX_HOLDER_TTL_MS = 3_600_000;

/** How long `lock` must stay unchanged before a waiter with the ttl `own` may take it over. */
export function ttlOf(lock: LockEntry | null, own: number): number {
  return Math.max(own, Math.min(lock?.message.agentq?.ttl ?? 0, MAX_HOLDER_TTL_MS));
}

/** Whether `lock` may be taken before it expires. Not so if it is weave's, or if either side has chosen its own ttl. */
export function mayTakeEarly(lock: LockEntry | null, own: number): boolean {
  return own === DEFAULT_TTL_MS && lock?.message.agentq?.ttl === DEFAULT_TTL_MS;
}

/** Measures how long the lock's head has been unchanged, by this process's monotonic clock. */
export interface LockWatch {
  /** Milliseconds since the observed head changed to `head`. */
  unchangedFor(head: Oid | null): number;
}

export function createLockWatch(clock: Clock): LockWatch {
  let seen: { head: Oid | null; since: number } | undefined;
  return {
    unchangedFor(head) {
      const now = clock.monotonic();
      if (!seen || seen.head !== head) seen = { head, since: now };
      return now - seen.since;
    },
  };
}

/**
 * Acquires a free or expired lock by appending to the head in `snapshot`. Returns null if it loses the race.
 * @throws `ref-locked`, or the server's error
 */
export async function acquireLock(
  queue: Queue,
  snapshot: Snapshot,
  options: LockOptions & {
    /** Whether the next ticket may have killed the previous holder (default: true). */
    readonly isDeath?: boolean;
    /** Fail at a rate limit, and do not send the push again. */
    readonly isDeferrable?: boolean;
    /** Called before returning null if the push failed and nobody else took the lock. */
    readonly onNothing?: (fault: AgentqError | undefined) => void;
  },
  signal?: AbortSignal,
): Promise<HeldLock | null> {
  const { clock, me, ttl, isDeath = true } = options;
  const found = await readControl(queue, snapshot.lock, signal);
  // Keep the tip that an unresponsive holder saw until its unfinished work is recovered.
  const kept = holderOf(snapshot.lock) === null || found.tip === null
    ? { ...found, tip: snapshot.tip ?? NO_TIP }
    : found;
  // If the entry is ours, we only failed to release the lock. That is not a death.
  const own = holderOf(snapshot.lock) === me || !isDeath;
  const control = { ...kept, ttl, deaths: own ? kept.deaths : deathsAfter(kept, snapshot) };
  const started = clock.monotonic();
  const made = await lockCommit(snapshot.lockHead, {
    holder: me,
    by: me,
    at: clock.wall(),
    control,
  }, queue.format);
  const pushed = await pushOnce(queue, {
    updates: [{ ref: queue.names.lock, old: snapshot.lockHead, new: made.oid }],
    commits: [made],
    isDeferrable: options.isDeferrable,
  }).catch((error) => {
    // The push may not be durable. That is harmless for a lock, but if we did get the lock we must release it.
    if (!isAgentqError(error, "commit-uncertain")) throw error;
    return { status: "unknown" } as const;
  });
  if (pushed.status === "lost") return null;
  const fault = faultOf(pushed);
  await queue.chains.remember("lock", made);
  const held = hold(queue, options, {
    head: made.oid,
    before: snapshot.lockHead,
    control,
    started,
    interrupted: holderOf(snapshot.lock) === null ? null : found.tip,
  });
  if (pushed.status === "unknown") {
    // Our id is unique to this run, so an entry that names us comes from this push.
    try {
      const now = await readSnapshot(queue, signal);
      if (!await held.exclusive(() => held.observe(now))) {
        // The lock has not moved, so this was an error and not a lost race.
        if (fault && now.lockHead === snapshot.lockHead) {
          if (isLocked(fault)) throw fault;
          if (isTurnedDown(fault)) throw turnedDown(fault);
        }
        if (now.lockHead === snapshot.lockHead) options.onNothing?.(fault);
        return null;
      }
    } catch (error) {
      await held.release(AbortSignal.abort());
      throw error;
    }
  }
  return held;
}

/** Counts an unresponsive holder against the next ticket. */
function deathsAfter({ deaths }: Control, snapshot: Snapshot): Control["deaths"] {
  if (holderOf(snapshot.lock) === null || snapshot.unacked === 0) return deaths;
  const before = deaths?.ticket === snapshot.next ? deaths.count : 0;
  return { ticket: snapshot.next, count: before + 1 };
}
