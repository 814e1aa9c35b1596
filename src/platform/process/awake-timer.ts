/** A timer that does not count the time for which this process is suspended, as in a paused container. */

const TICK_MS = 1000;
/** A tick that is this late shows a suspension, and not just a busy machine. */
const SUSPENDED_MS = 10_000;

/**
 * Calls `onEnd` after `ms` of time in which this process could run.
 * @param onSuspend called after each suspension
 * @param isPaused the time does not count either while this is true
 * @returns a function that stops the timer
 */
export function startAwakeTimer(
  ms: number,
  onEnd: () => void,
  onSuspend?: () => void,
  isPaused?: () => boolean,
): () => void {
  let left = ms;
  let last = { monotonic: performance.now(), wall: Date.now() };
  let timer: ReturnType<typeof setTimeout> | null = setTimeout(tick, Math.min(left, TICK_MS));

  function account(): void {
    const now = { monotonic: performance.now(), wall: Date.now() };
    const elapsed = now.monotonic - last.monotonic;
    // The monotonic clock stands still while the whole machine sleeps.
    if (Math.max(elapsed, now.wall - last.wall) >= SUSPENDED_MS) onSuspend?.();
    if (!isPaused?.()) left -= Math.min(elapsed, 2 * TICK_MS);
    last = now;
  }

  function tick(): void {
    account();
    timer = left > 0 ? setTimeout(tick, Math.min(left, TICK_MS)) : null;
    if (timer === null) onEnd();
  }

  return () => {
    if (timer === null) return;
    clearTimeout(timer);
    timer = null;
    account();
  };
}
