/**
 * Runs jobs side by side. Many tests mostly wait, for a lease or a timeout, so one job per core
 * leaves the machine idle. Too many jobs starve the tests that hold a short lease. Therefore a few
 * jobs always run, and one more starts whenever the processors have just had time to spare.
 */
import { availableParallelism, cpus } from "node:os";

const SAMPLE_MS = 250;
/** Another job starts if this much of one core was idle during the last sample. */
const SPARE_CORES = 0.4;

/** How long the cores have been idle since the machine started, added up. */
export function idleMilliseconds(): number {
  return cpus().reduce((sum, { times }) => sum + times.idle, 0);
}

/** Starts the jobs in the given order, and resolves when all of them have finished. */
export function runInLanes(jobs: readonly (() => Promise<unknown>)[]): Promise<void> {
  const fewest = availableParallelism() + 1;
  const most = fewest + 4;
  const waiting = [...jobs];
  let running = 0;
  let idle = idleMilliseconds();
  return new Promise((resolve, reject) => {
    const fillTo = (lanes: number): void => {
      while (running < lanes && waiting.length > 0) {
        running++;
        waiting.shift()!().then(() => {
          running--;
          fillTo(fewest);
        }, reject);
      }
      if (running > 0) return;
      clearInterval(sampler);
      resolve();
    };
    const sampler = setInterval(() => {
      const before = idle;
      idle = idleMilliseconds();
      if (idle - before >= SPARE_CORES * SAMPLE_MS) fillTo(Math.min(most, running + 1));
    }, SAMPLE_MS);
    fillTo(fewest);
  });
}
