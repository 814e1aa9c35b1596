/** Runs several system calls at once, because a disk syncs many files faster together than one by one. */
import { availableParallelism } from "node:os";

/** Makes a call for each item. The last ones go to the thread pool, while this thread makes the first ones in order. */
export function atOnce<T>(
  items: readonly T[],
  here: (item: T) => void,
  elsewhere: (item: T) => Promise<void>,
): Promise<void>[] {
  const first = items.length - shareElsewhere(items.length);
  const there = items.slice(first).map(elsewhere);
  // The function is async so that what it throws is a rejection.
  return [...items.slice(0, first).map(async (item) => here(item)), ...there];
}

/** The size of the thread pool. Bun has one thread per processor, and other runtimes have more. */
const THREADS = "Bun" in globalThis ? Math.max(2, availableParallelism()) : 16;

/** With this few calls, this thread can make half of them before the pool's threads wake up. */
const FEW = 4;

function shareElsewhere(count: number): number {
  if (count <= 1) return 0;
  return count <= FEW ? count >> 1 : Math.ceil(count * THREADS / (THREADS + 1));
}

type Callback<T> = (error: NodeJS.ErrnoException | null | undefined, value: T) => void;

/** Promisifies a thread pool call, and retries it on EINTR. */
export function later<T>(call: (done: Callback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    const again = () =>
      call((error, value) => {
        if (error === null || error === undefined) resolve(value);
        else if (error.code === "EINTR") again();
        else reject(error);
      });
    again();
  });
}

// deno-lint-ignore require-await -- async so that what it throws is a rejection.
