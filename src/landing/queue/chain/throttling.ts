/**
 * What a process does while the origin limits its rate. It changes when pushes are sent, and never what may land.
 *
 *     ticket, result, release ──▶ sent again as soon as the pause ends
 *     verdict, claim, renewal ──▶ decided again after the pause; some are then put off, and claims last longer
 *     takeover ─────────────────▶ decided again after the holder has had time to push
 *
 * Others are probably throttled too, so their silence does not show that they have died.
 */
import type { Queue } from "./snapshot.ts";

/** How long after a pause the origin still counts as throttling. Hosts count pushes by the minute. */
const THROTTLED_MS = 60_000;
/** How many times longer a claim lasts meanwhile, and so does the wait for another machine. */
const SLOWDOWN = 3;

export const sinceRateLimit = ({ origin }: Queue): number => origin.sinceRateLimit?.() ?? Infinity;

export const isThrottled = (queue: Queue): boolean => sinceRateLimit(queue) < THROTTLED_MS;

export const slowed = (ms: number, isSlow: boolean): number => isSlow ? ms * SLOWDOWN : ms;
