/**
 * The pause of a worker whose jobs cannot run for now.
 *
 *   working ── a job asks for a pause ──▶ paused: one job starts in each interval
 *      ▲                                    ├─ it asks too ──▶ the interval doubles
 *      └──── it ends in any other way ──────┘
 *
 * A job that started before the latest request says nothing new, so it neither extends the pause nor ends it.
 */
import type { WorkerEvent } from "./types.ts";

const FIRST_INTERVAL_MS = 1000;
const MAX_INTERVAL_MS = 300_000;

export interface Pause {
  /** How many jobs may start now. */
  allowance(): number;
  /** Records the start of a job, which reports its end through the result. `tell` gets the events that it causes. */
  start(id: string, options?: { readonly tell?: (event: WorkerEvent) => void }): StartedJob;
}

interface StartedJob {
  requestedPause(reason: string): void;
  /** The job has shown nothing about the pause, so another may start in its place. */
  deferred(): void;
  /** The job has succeeded or failed. */
  finished(): void;
}

export function createPause(
  tellByDefault: (event: WorkerEvent) => void,
  now: () => number = () => performance.now(),
): Pause {
  let current: { readonly intervalMs: number; nextStart: number } | null = null;
  return {
    allowance() {
      if (current === null) return Infinity;
      return now() < current.nextStart ? 0 : 1;
    },
    start(id, { tell = tellByDefault } = {}) {
      const startedIn = current;
      if (current !== null) current.nextStart = now() + current.intervalMs;
      return {
        requestedPause(reason) {
          if (current !== null && current !== startedIn) return;
          const intervalMs = current === null
            ? FIRST_INTERVAL_MS
            : Math.min(2 * current.intervalMs, MAX_INTERVAL_MS);
          current = { intervalMs, nextStart: now() + intervalMs };
          tell({ type: "paused", id, reason, afterMs: intervalMs });
        },
        deferred() {
          if (current !== null && current === startedIn) current.nextStart = now();
        },
        finished() {
          if (current === null || current !== startedIn) return;
          current = null;
          tell({ type: "resumed", id });
        },
      };
    },
  };
}
