/** `agentq self-test`: kills real processes in a scratch directory, to show that agentq recovers on this device. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { spell } from "../../../src/advice/spell.ts";
import { AgentqError } from "../../../src/errors.ts";
import { throwIfAborted } from "../../../src/platform/clock.ts";
import { absolutePath } from "../../../src/platform/fs/directory.ts";
import { writingTo } from "../../../src/platform/fs/durable.ts";
import { sourceOf } from "../../args/settings.ts";
import { type Flags, STOPPED } from "../../args/spec.ts";
import type { Context } from "../../context.ts";
import { testLocks, testSync } from "./disk.ts";
import { testLocalTakeover, testShortWaits } from "./lander.ts";
import { printReport, type Report, type TestResult } from "./report.ts";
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

export async function run(
  context: Context,
  args: readonly string[],
  flags: Flags = {},
): Promise<number> {
  if (flags.origin && flags.branch !== undefined && sourceOf(flags, "branch") === null) {
    throw new AgentqError("usage", "--origin makes a branch of its own, and cannot test another", {
      hint: `Leave out --branch. To examine that branch, run ${spell("doctor")}.`,
    });
  }
  const test = flags.origin ? (await import("./origin/run.ts")).testOrigin : testDevice;
  const directory = absolutePath(args[0] ?? tmpdir());
  const scratch = writingTo(directory, () => mkdtempSync(join(directory, "agentq-self-test-")));
  try {
    if (printReport(context, directory, await test(context, scratch))) return 0;
    return context.signal.aborted ? STOPPED : 2;
  } finally {
    // The check of a killed lander may still be ending.
    rmSync(scratch, { recursive: true, force: true, maxRetries: 5 });
  }
}

async function testDevice(context: Context, scratch: string): Promise<Report> {
  const tests: TestResult[] = [];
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
  return { tests };
}
