/** The retry policy for a push that lost a race, met a locked ref or got no response. */
import { AgentqError } from "../../../errors.ts";
import { retryAfterMs } from "../../../git/transport/protocol/again.ts";
import type { Clock } from "../../../platform/clock.ts";
import { isRefusedForNow } from "./passing-refusal.ts";
import {
  faultOf,
  isGatewayError,
  isLocked,
  isTurnedDown,
  type PushedNot,
  turnedDown,
  wordsOf,
} from "./push.ts";

export interface Retry {
  /**
   * Backs off after a lost or unknown push. `refValue` is the ref's current value; a change counts as progress.
   * `pushedAt` is the monotonic time at which the push began (default: now).
   */
  again(
    refValue: string | null,
    pushed: PushedNot,
    signal?: AbortSignal,
    pushedAt?: number,
  ): Promise<void>;
  /** Replaces `again` for a caller that has waited by itself and seen the ref move to `refValue`. */
  progressed(refValue: string | null): void;
  /** Pauses after a refusal that the origin calls temporary. @throws any other error, and that one after `patience` */
  waitOut(error: unknown, signal?: AbortSignal): Promise<void>;
}

/** How many consecutive pushes may fail while the ref does not move. */
const STUCK_AFTER = 25;
const UNKNOWN_AFTER = 6;

/** The pause after a push gets an HTTP error status, or another failure of the server. */
const BUSY_MS = 250;
/** The first pause after a temporary refusal. It then doubles. */
const REFUSED_MS = 1000;
/** The longest `Retry-After` that is honoured. */
const MAX_RETRY_AFTER_MS = 10_000;

/** How long a one-off push retries lost responses, so that a stalled server times out once, not six times. */
export const PATIENCE_MS = 30_000;

/** How long a waiter tolerates a ref that stays locked and does not move. */
export const LOCKED_MS = 60_000;

/**
 * Retries for as long as any client makes progress. It gives up if pushes keep losing while the ref does not
 * move, or if the ref stays locked (by a stale lock file in the origin) for `patience` or a minute.
 */
export function createRetry(
  clock: Clock,
  options: {
    readonly what: string;
    readonly start: string | null;
    readonly patience?: number;
    /** Receives the reason for the last failure, if known. */
    readonly onFault?: (fault: AgentqError) => void;
  },
): Retry {
  const { what, start, patience = Infinity } = options;
  const began = clock.monotonic();
  const lockedFor = Math.min(patience, LOCKED_MS);
  let last = start;
  let unmoved = 0;
  /** Since when the ref has been locked without moving. */
  let locked: number | null = null;
  let unknown = 0;
  let tries = 0;
  const bound = () => Math.min(1000, 5 * 2 ** Math.min(tries++, 8));
  let refusedSince: number | null = null;
  return {
    async waitOut(error, signal) {
      refusedSince ??= clock.monotonic();
      const elapsed = clock.monotonic() - refusedSince;
      if (!isRefusedForNow(error) || elapsed >= patience) throw error;
      await clock.sleep(Math.min(Math.max(elapsed, REFUSED_MS), patience - elapsed), signal);
    },
    progressed(refValue) {
      last = refValue;
      locked = null;
      unmoved = unknown = 0;
    },
    async again(refValue, pushed, signal, pushedAt = clock.monotonic()) {
      const fault = faultOf(pushed);
      const moved = refValue !== last;
      last = refValue;
      if (fault && isLocked(fault)) {
        options.onFault?.(fault);
        locked = moved
          ? pushedAt
          : locked ?? (tries === 0 && patience < Infinity ? began : pushedAt);
        // The push certainly had no effect, so it does not count as unknown.
        if (clock.monotonic() - locked >= lockedFor) throw fault;
        await clock.sleep((0.25 + clock.random()) * bound(), signal);
        return;
      }
      locked = null;
      unmoved = moved ? 0 : unmoved + 1;
      unknown = pushed.status === "unknown" ? unknown + 1 : 0;
      if (unmoved >= STUCK_AFTER) {
        throw new AgentqError(
          "origin-stuck",
          `${what}: the origin rejects every push as out of date, although no ref has moved`,
        );
      }
      if (fault) options.onFault?.(fault);
      const late = unknown > 0 && clock.monotonic() - began > patience;
      const final = fault !== undefined && isTurnedDown(fault) && !fault.retryable;
      if (unknown >= UNKNOWN_AFTER || late || final) {
        if (fault && isTurnedDown(fault) && !isGatewayError(fault)) throw turnedDown(fault, what);
        throw new AgentqError(
          "push-unknown",
          `${what}: the origin did not confirm the push${
            unknown > 1 ? ` in ${unknown} attempts` : ""
          }${fault ? `: ${wordsOf(fault)}` : ""}`,
          fault ? { cause: fault, ...(fault.details && { details: fault.details }) } : {},
        );
      }
      const busy = fault && (isTurnedDown(fault) || fault.code === "server-error") ? BUSY_MS : 0;
      const minimum = Math.min(retryAfterMs(fault) ?? busy, MAX_RETRY_AFTER_MS);
      await clock.sleep(Math.max(minimum, clock.random() * bound()), signal);
    },
  };
}
