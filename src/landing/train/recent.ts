/**
 * Two running figures about the queue's checks. Each result carries them forward, so a reader needs only the
 * newest one. They affect when and where checks run, and never a verdict.
 */
import type { Result } from "../chain/messages.ts";

export interface Recent {
  /** How long a passing run may be expected to take, or 0 if that is unknown. */
  readonly runMs: number;
  /** The share of checked tickets that were refused for their own failure, as a moving average. */
  readonly failureRate: number;
}

/** The weight of the newest ticket in `failureRate`. */
export const RATE_WEIGHT = 1 / 64;
/** `runMs` rises at once, but falls by at most this factor with each landing: the next run may lack its caches. */
const DECAY = 0.95;

export function recentAt(result: Result | undefined): Recent {
  const runMs = result?.landed ? result.agentq?.verify?.ms ?? 0 : 0;
  return result?.agentq?.recent ?? { runMs: Math.max(0, runMs), failureRate: 0 };
}

export function recentAfter(before: Recent, { landed, agentq }: Result): Recent {
  if (!agentq?.verify || !landed && agentq.blame !== "ticket") return before;
  const rate = before.failureRate * (1 - RATE_WEIGHT) + (landed ? 0 : RATE_WEIGHT);
  const failureRate = Math.floor(rate * 1e6) / 1e6;
  if (!landed) return { ...before, failureRate };
  // A run that skipped checks says nothing about how long those take.
  const least = agentq.skipped?.length ? before.runMs : before.runMs * DECAY;
  return { runMs: Math.round(Math.max(least, agentq.verify.ms)), failureRate };
}
