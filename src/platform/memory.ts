/** Bounds the memory of synchronous loops over large buffers, which can outrun Bun's garbage collector. */

const COLLECT_AFTER_BYTES = 32 * 2 ** 20;
let released = 0;

/** Reports that buffers of this size are no longer used, and collects them once there are enough. */
export function releaseBuffers(bytes: number): void {
  released += bytes;
  if (released >= COLLECT_AFTER_BYTES) collectGarbage();
}

/** Call it between two large pieces of work, so that the second reuses the memory of the first. */
export function collectGarbage(): void {
  released = 0;
  (globalThis as { Bun?: { gc(synchronously: boolean): void } }).Bun?.gc(true);
}
