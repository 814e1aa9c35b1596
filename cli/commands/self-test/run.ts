/** `agentq self-test`: kills real processes in a scratch directory, to show that agentq recovers on this device. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { release, tmpdir } from "node:os";
import { join } from "node:path";
import { throwIfAborted } from "../../../src/platform/clock.ts";
import { absolutePath } from "../../../src/platform/fs/directory.ts";
import { writingTo } from "../../../src/platform/fs/durable.ts";
import type { Context } from "../../context.ts";
import { testLocks, testSync } from "./disk.ts";
import { testLocalTakeover, testShortWaits } from "./lander.ts";
import { testStore } from "./store.ts";

/** Gets an empty directory. Returns what it has shown, or throws what went wrong. */
type DeviceTest = (directory: string, signal: AbortSignal) => string | Promise<string>;

const TESTS: Readonly<Record<string, DeviceTest>> = {
  locks: testLocks,
  sync: testSync,
  store: testStore,
  lander: testLocalTakeover,
  waits: testShortWaits,
};

export async function run(context: Context, args: readonly string[]): Promise<number> {
  const directory = absolutePath(args[0] ?? tmpdir());
  const scratch = writingTo(directory, () => mkdtempSync(join(directory, "agentq-self-test-")));
  const tests: { name: string; ok: boolean; message: string }[] = [];
  try {
    for (const [name, test] of Object.entries(TESTS)) {
      context.progress.line(`testing: ${name}`);
      try {
        mkdirSync(join(scratch, name), { mode: 0o700 });
        tests.push({ name, ok: true, message: await test(join(scratch, name), context.signal) });
      } catch (error) {
        throwIfAborted(context.signal);
        tests.push({ name, ok: false, message: (error as Error).message });
      }
    }
  } finally {
    // The check of a killed lander may still be ending.
    rmSync(scratch, { recursive: true, force: true, maxRetries: 5 });
  }
  const system = `${process.platform} ${release()} ${process.arch}`;
  const ok = tests.every((test) => test.ok);
  context.print({ schema: "agentq.self-test/1", system, directory, tests, ok }, () =>
    [
      ...tests.map(({ name, ok, message }) => `${ok ? "ok  " : "FAIL"}  ${name}: ${message}`),
      ok
        ? `All tests passed on ${system}.`
        : `Some tests failed on ${system}. Try a directory on an internal disk, or report this output.`,
    ].join("\n"));
  return ok ? 0 : 2;
}
