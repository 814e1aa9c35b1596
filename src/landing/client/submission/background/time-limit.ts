/** Ends a waiter whose tickets make no progress. */
import fs from "node:fs";
import { startAwakeTimer } from "../../../../platform/process/awake-timer.ts";

export const WATCH_MS = 500;

/** Calls `onEnd` once the directory is gone, or has not changed for `ms`. Time in which the machine sleeps does not count. */
export function whenUnchanged(directory: string, ms: number, onEnd: () => void): void {
  const changedAt = (): number | undefined =>
    fs.statSync(directory, { throwIfNoEntry: false })?.mtimeMs;
  let seen = changedAt();
  let stopTimer = startAwakeTimer(ms, end);
  const watcher = setInterval(() => {
    const now = changedAt();
    if (now === undefined) return end();
    if (now === seen) return;
    stopTimer();
    [seen, stopTimer] = [now, startAwakeTimer(ms, end)];
  }, WATCH_MS);

  function end(): void {
    stopTimer();
    clearInterval(watcher);
    onEnd();
  }
}
