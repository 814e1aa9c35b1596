/** Renews, watches and releases a lock that we hold. */
import { type Clock, throwIfAborted } from "../../../platform/clock.ts";
import { AgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import type { LockEntry } from "../chain/chain.ts";
import { type Control, pushLockEntry, readControl } from "./control.ts";
import { mayPass } from "../chain/passing-refusal.ts";
import type { Pushed, PushRequest } from "../chain/push.ts";
import { type Queue, readSnapshot, type Snapshot } from "../chain/snapshot.ts";
import { watchWeaveTickets, WEAVE_TTL_MS } from "./weave.ts";
import { isRateLimit } from "../../../git/transport/protocol/rate-limit.ts";
import { isThrottled } from "../chain/throttling.ts";
import { describeProcess } from "../chain/process-name.ts";

/** How often a holder checks for a takeover, cancellation or pause between renewals. */
const POLL_MS = 5000;

/** How long to wait for a lagging replica, and how often to ask it. */
export const REPLICA_MS = 10_000;
export const REPLICA_AGAIN_MS = 250;
/** How many earlier lock heads are remembered. */
const EARLIER_HEADS = 16;

/** Attempts to release the lock, and the step by which the pause between them grows. */
const RELEASE_ATTEMPTS = 20;
const RELEASE_RETRY_MS = 100;

export interface LockOptions {
  readonly clock: Clock;
  /** The participant id of this process, which is unique. */
  readonly me: string;
  /** The lease ttl in milliseconds. The lock is renewed every third of it, or sooner while weave waits. */
  readonly ttl: number;
}

export interface HeldLock {
  /** Aborted, with `lease-lost` or the push's error as reason, when the lock is no longer ours. */
  readonly signal: AbortSignal;
  /**
   * Where an unresponsive holder last saw the branch. Null unless we took over its lock and have not published
   * since.
   */
  interrupted(): Oid | null;
  /**
   * Records a publication with an unknown outcome in every later entry, for a lander that finds the branch
   * moved without a result.
   */
  attempted(publication: NonNullable<Control["published"]>): void;
  /** Clears the recovery state once a result is published. */
  settle(): void;
  /** The lock's head, an entry that names us. */
  head(): Oid;
  control(): Control;
  /** Replaces the control state. The origin receives it with the next lock entry. */
  setControl(control: Control): void;
  /** Sets the listener for control entries written by others. */
  onControl(listener: ((control: Control) => void) | null): void;
  /** Says whether runs go on without the lock. If so, it is renewed half as often while the origin throttles. */
  setShared(isShared: boolean): void;
  /** Runs `work` between renewals. All code that reads or moves the head must use this. */
  exclusive<T>(work: () => Promise<T>): Promise<T>;
  /** Reads a snapshot that includes our pushes, unless a replica lags too long. Inside `exclusive` only. */
  read(signal: AbortSignal): Promise<Snapshot>;
  /** Adopts the lock state in a snapshot. Returns false if the lock is lost. Inside `exclusive` only. */
  observe(snapshot: Snapshot): Promise<boolean>;
  /** Pushes the next lock entry with us as the holder, together with `more`. Inside `exclusive` only. */
  push(control: Control, more?: PushRequest): Promise<Pushed>;
  /**
   * Releases the lock. It never throws, because an unreleased lock expires.
   * @returns whether the origin's lock no longer names us
   */
  release(signal?: AbortSignal): Promise<boolean>;
}

/** The holder that a lock entry names, or null if the lock is free. */
export function holderOf(lock: LockEntry | null): string | null {
  return lock?.message.holder ?? null;
}

/** Starts renewing an acquired lock. `state.head` is our entry, and `state.before` is the head that it replaced. */
export function hold(
  queue: Queue,
  options: LockOptions,
  state: {
    head: Oid;
    before: Oid | null;
    control: Control;
    started: number;
    interrupted: Oid | null;
  },
): HeldLock {
  const { clock, me, ttl } = options;
  const lost = new AbortController();
  const stop = new AbortController();
  let { head, control, interrupted } = state;
  let attempt: Control["published"] = null;
  let renewedAt = state.started;
  let readAt = -Infinity;
  let observed: Snapshot | null = null;
  const mayWeaveWait = watchWeaveTickets(queue);
  let listener: ((control: Control) => void) | null = null;
  let turn: Promise<unknown> = Promise.resolve();
  /** Whether the origin's lock is known to no longer name us. */
  let isReleased = false;
  let isShared = false;

  /** The chain only grows, so a snapshot with one of these heads predates our push. */
  let earlier = [state.before];

  const isStale = ({ lockHead }: Snapshot) => lockHead !== head && earlier.includes(lockHead);

  function lose(reason: AgentqError): void {
    if (!lost.signal.aborted) lost.abort(reason);
    stop.abort();
  }

  const lock: HeldLock = {
    signal: lost.signal,
    interrupted: () => interrupted,
    attempted(publication) {
      attempt = publication;
      control = { ...control, published: attempt };
    },
    settle() {
      interrupted = null;
      attempt = null;
    },
    head: () => head,
    control: () => control,
    setControl(next) {
      control = next;
    },
    onControl(next) {
      listener = next;
    },
    setShared(next) {
      isShared = next;
    },
    exclusive(work) {
      const mine = turn.then(work);
      turn = mine.catch(() => {});
      return mine;
    },
    async read(signal) {
      // Renewals are blocked meanwhile.
      const until = clock.monotonic() + Math.min(REPLICA_MS, ttl / 3);
      for (;;) {
        const snapshot = await readSnapshot(queue, signal);
        readAt = clock.monotonic();
        if (!isStale(snapshot) || clock.monotonic() >= until) return snapshot;
        await clock.sleep(REPLICA_AGAIN_MS, signal);
      }
    },
    async observe(snapshot) {
      if (lost.signal.aborted) return false;
      observed = snapshot;
      if (snapshot.lockHead === head) return true;
      const holder = holderOf(snapshot.lock);
      if (holder !== me) {
        isReleased = true;
        const how = holder === null
          ? "released by another process"
          : `taken over by ${describeProcess(holder)}`;
        const message = `the lock was ${how}; nothing was published`;
        lose(new AgentqError("lease-lost", message, { details: { holder } }));
        return false;
      }
      // We still hold it. The new head is a control entry, or our own push whose response was lost.
      head = snapshot.lock!.oid;
      renewedAt = clock.monotonic();
      const adopted = await readControl(queue, snapshot.lock);
      control = attempt === null ? adopted : { ...adopted, published: attempt };
      listener?.(control);
      return true;
    },
    async push(next, more) {
      const pushed = await pushRenewal(next, more);
      if (pushed.status === "won") control = next;
      return pushed;
    },
    async release(signal) {
      stop.abort();
      listener = null;
      await lock.exclusive(() => pushRelease(signal)).catch(() => {});
      if (!lost.signal.aborted) {
        lost.abort(new AgentqError("lease-lost", "the lock was released"));
      }
      return isReleased;
    },
  };

  /** It leaves `control` alone, because the holder may replace that during a renewal. */
  async function pushRenewal(next: Control, more?: Partial<PushRequest>): Promise<Pushed> {
    const entry = { holder: me, by: me, at: clock.wall(), control: { ...next, ttl } };
    const { pushed, made } = await pushLockEntry(queue, head, entry, more);
    if (pushed.status !== "won") return pushed;
    earlier = [head, ...earlier].slice(0, EARLIER_HEADS);
    head = made.oid;
    renewedAt = clock.monotonic();
    await queue.chains.remember("lock", made);
    return pushed;
  }

  /** Retries through a brief outage, because an unreleased lock blocks everyone for a ttl. */
  async function pushRelease(signal?: AbortSignal): Promise<void> {
    for (let attempt = 0; attempt < RELEASE_ATTEMPTS && !lost.signal.aborted; attempt++) {
      if (attempt > 0) await clock.sleep(RELEASE_RETRY_MS * attempt, signal);
      throwIfAborted(signal);
      try {
        const entry = { holder: null, by: me, at: clock.wall(), control };
        const { pushed, made } = await pushLockEntry(queue, head, entry, { signal });
        if (pushed.status === "won") {
          isReleased = true;
          await queue.chains.remember("lock", made);
          return;
        }
        if (!await lock.observe(await readSnapshot(queue, signal))) return;
      } catch (error) {
        if (!(error instanceof AgentqError) || !error.retryable) throw error;
      }
    }
  }

  /** Renews once and returns the delay until the next renewal. */
  async function renew(): Promise<number> {
    const soon = Math.min(ttl / 10, 1000);
    try {
      const asked = clock.monotonic();
      const pushed = await pushRenewal(control, { isDeferrable: true });
      if (pushed.status === "won") {
        renewedAt = asked;
        return ttl / 3;
      }
      await lock.observe(await readSnapshot(queue));
      return soon;
    } catch (error) {
      // The lock is ours until the refs say otherwise.
      if (isRateLimit(error)) return ttl / 6;
      const reason = error instanceof AgentqError ? error : new AgentqError(
        (error as { syscall?: unknown } | null)?.syscall ? "io-error" : "internal",
        `the lock could not be renewed: ${(error as Error)?.message ?? error}`,
        { cause: error },
      );
      const isPassing: boolean = mayPass(reason);
      if (!reason.retryable && !isPassing) lose(reason);
      else if (clock.monotonic() - renewedAt > ttl) {
        lose(
          new AgentqError(
            "lease-lost",
            `the lock could not be renewed for ${Math.round(ttl / 1000)} s: ${reason.message}`,
            { cause: reason },
          ),
        );
      }
      return isPassing ? ttl / 6 : soon;
    }
  }

  /** Checks for a takeover or a control entry. */
  async function poll(): Promise<void> {
    if (clock.monotonic() - readAt < POLL_MS) return;
    try {
      const snapshot = await readSnapshot(queue);
      if (!isStale(snapshot)) await lock.observe(snapshot);
    } catch {
      // The next renewal will report it.
    }
  }

  async function isDueForWeave(): Promise<boolean> {
    if (stop.signal.aborted || observed === null) return false;
    return clock.monotonic() - renewedAt >= WEAVE_TTL_MS / 3 && await mayWeaveWait(observed);
  }

  void (async () => {
    let due = clock.monotonic() + ttl / 3;
    while (!stop.signal.aborted) {
      await clock.sleep(Math.max(0, Math.min(POLL_MS, due - clock.monotonic())), stop.signal);
      await lock.exclusive(async () => {
        if (stop.signal.aborted) return;
        if (isShared && isThrottled(queue)) due = Math.max(due, renewedAt + 2 * ttl / 3);
        if (clock.monotonic() < due) {
          await poll();
          if (!await isDueForWeave()) return;
        }
        due = clock.monotonic() + await renew();
      });
    }
  })().catch(() => {/* stopped */});

  return lock;
}
