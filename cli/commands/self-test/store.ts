/** Stops a process at each stage of a transaction. The store must stay locked while it lives, and recover once it is killed. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeSync } from "node:fs";
import { isAgentqError } from "../../../src/errors.ts";
import { throwIfAborted } from "../../../src/platform/clock.ts";
import { nodeFiles } from "../../../src/platform/fs/files.ts";
import { SELF_TEST_ARGUMENT, selfCommand } from "../../../src/platform/process/self.ts";
import { initStore, openStore } from "../../../src/store/mod.ts";
import type { StoreSite } from "../../../src/store/sites.ts";

const QUEUE = "jobs";
const BEFORE_COMMIT: readonly StoreSite[] = ["lock.write", "state.write-temp", "state.rename"];
const AFTER_COMMIT: readonly StoreSite[] = ["state.sync-parent", "lock.release"];
/** A stopped process exits after this long, in case its parent is gone. */
const STOP_MS = 120_000;

export async function testStore(root: string, signal: AbortSignal): Promise<string> {
  await initStore(root);
  const store = await openStore(root, { recoverStale: true, lockTimeoutMs: 0 });
  const sites = [...BEFORE_COMMIT, ...AFTER_COMMIT];
  const expected: string[] = [];
  for (const site of sites) {
    throwIfAborted(signal);
    const [program, ...leading] = selfCommand();
    const child = spawn(program!, [...leading, SELF_TEST_ARGUMENT, root, site], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    const exited = once(child, "exit");
    try {
      const hasStopped = await Promise.race([once(child.stdout, "data"), exited.then(() => false)]);
      assert(hasStopped, `a transaction ended before ${site}`);
      const refusal = await store.enqueue(QUEUE, "intruder", null).catch((error: unknown) => error);
      assert(isAgentqError(refusal, "store-locked"), `the lock did not hold at ${site}`);
    } finally {
      child.kill("SIGKILL");
      await exited;
    }
    if (AFTER_COMMIT.includes(site)) expected.push(site);
    await store.enqueue(QUEUE, `after-${site}`, null);
    expected.push(`after-${site}`);
  }
  const found = (await store.claim(QUEUE, { count: 2 * sites.length })).map(({ receipt }) =>
    receipt.id
  );
  assert(
    found.join() === expected.join(),
    `the store holds the wrong messages: ${found.join(", ")}`,
  );
  await store.gc();
  assert((await store.check()).findings.length === 0, "the kills have damaged the store");
  return `it waited for a living owner, and recovered from ${sites.length} kills`;
}

/** The child's part: enqueues a message named `site`, but prints a line and stops just before that call. */
export async function enqueueUpTo(root: string, site: string): Promise<void> {
  const files = new Proxy(nodeFiles, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name);
      if (typeof member !== "function") return member;
      return (...args: unknown[]) => {
        if (args[0] !== site) return Reflect.apply(member, target, args);
        writeSync(1, "stopped\n");
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, STOP_MS);
        process.exit(2);
      };
    },
  });
  await (await openStore(root, { platform: { files } })).enqueue(QUEUE, site, null);
}
