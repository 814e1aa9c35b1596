/**
 * The binary starts with a just-in-time compiler that waits long before it compiles: most commands are
 * over before it would pay. Measured on `status`: a quarter less processor time.
 */

interface BunLike {
  readonly unsafe?: { setJITPolicy?(scale: number): void };
}

/** As compile.sh sets it. */
const AT_START = 128;
let lasting = AT_START;

const setPolicy = (scale: number) =>
  (globalThis as { Bun?: BunLike }).Bun?.unsafe?.setJITPolicy?.(scale);

/** For the binary: runs one hot loop of a command that is short otherwise. */
export function compiledEagerly<T>(work: () => T): T {
  setPolicy(1);
  try {
    return work();
  } finally {
    setPolicy(lasting);
  }
}

/** Says that much work follows: from here on, hot code is compiled as soon as usual. */
export function expectMuchWork(): void {
  setPolicy(lasting = 1);
}
