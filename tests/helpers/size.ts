/** Chooses between the quick size of a test (`npm test`) and its full size (`npm run test:long`). */
import process from "node:process";

/** True under `npm run test:long`, which sets AGENTQ_TEST_LONG=1. */
export const LONG = process.env.AGENTQ_TEST_LONG === "1";

/** Returns `quick` under `npm test` and `full` under `npm run test:long`: `size(100, 5000)`. */
export function size<T>(quick: T, full: T): T {
  return LONG ? full : quick;
}

/**
 * Returns every `step`th item under `npm test`, and all of them under `npm run test:long`. The seed
 * of the run picks the first item, so another seed tries other items.
 */
export function sample<T>(items: readonly T[], step: number): T[] {
  const stride = size(Math.max(1, Math.min(step, items.length)), 1);
  const first = (Number(process.env.AGENTQ_TEST_SEED) || 0) % stride;
  return items.filter((_, index) => index % stride === first);
}

/** The columns of a matrix to try in one row: each in turn at the quick size, and all at the full size. */
export function inTurn<T>(row: number, columns: readonly T[]): readonly T[] {
  return size([columns[row % columns.length]!], columns);
}

/** The items of this process, in a file that scripts/test/plan.ts lists as sharded. */
export function shard<T>(items: readonly T[]): T[] {
  const [own = 1, count = 1] = (process.env.AGENTQ_TEST_SHARD || "1/1").split("/").map(Number);
  return items.filter((_, index) => index % count === own - 1);
}

/**
 * Yields a {@link sample} of `items`, then the others until `enough` returns true. A test that must
 * hit a narrow window therefore can't miss it because of the sampling.
 */
export function* sampleUntil<T>(items: readonly T[], step: number, enough: () => boolean) {
  const first = sample(items, step);
  yield* first;
  for (const item of items.filter((item) => !first.includes(item))) {
    if (enough()) return;
    yield item;
  }
}
