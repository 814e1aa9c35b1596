/**
 * Running figures about the queue's checks. Each result carries them forward, so a reader needs only the
 * newest one. They affect when and where checks run, and never a verdict.
 */
import type { Recent } from "../../queue/chain/message-schemas.ts";
import type { Result } from "../../queue/chain/messages.ts";

/** The weight of the newest ticket in `failureRate`. */
export const RATE_WEIGHT = 1 / 64;
/** `runMs` rises at once, but falls by at most this factor with each landing: the next run may lack its caches. */
const DECAY = 0.95;
/** A site that has decided no ticket for this long is taken to be gone. */
const SITE_LIFETIME_MS = 3600_000;

export function recentAt(result: Result | undefined): Recent {
  const runMs = result?.landed ? result.agentq?.verify?.ms ?? 0 : 0;
  return result?.agentq?.recent ?? { runMs: Math.max(0, runMs), failureRate: 0 };
}

export const hasOtherSites = ({ sites = [] }: Recent, own: string, now: number): boolean =>
  sites.some(({ site, at }) => site !== own && now - at < SITE_LIFETIME_MS);

export function recentAfter(before: Recent, result: Result): Recent {
  const { run, endedAt: at = 0 } = result.agentq ?? {};
  const site = run?.site ?? run?.machine;
  const others = before.sites?.filter((one) => one.site !== site) ?? [];
  const kernel = run?.kernel && { kernel: run.kernel };
  const sites = site === undefined ? others : [{ site, at, ...kernel }, ...others].slice(0, 2);
  return { ...figuresAfter(before, result), ...(sites.length > 0 && { sites }) };
}

function figuresAfter(before: Recent, { landed, agentq }: Result): Recent {
  if (!agentq?.verify || !landed && agentq.blame !== "ticket") return before;
  const rate = before.failureRate * (1 - RATE_WEIGHT) + (landed ? 0 : RATE_WEIGHT);
  const failureRate = Math.floor(rate * 1e6) / 1e6;
  if (!landed) return { ...before, failureRate };
  // A run that skipped checks says nothing about how long those take.
  const least = agentq.skipped?.length ? before.runMs : before.runMs * DECAY;
  return { runMs: Math.round(Math.max(least, agentq.verify.ms)), failureRate };
}
