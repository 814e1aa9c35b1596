/** A worker on three queues that logs when it is free and what it starts. As a program, it takes URL LOG NAME. */
import { appendFileSync } from "node:fs";
import process from "node:process";
import { setTimeout } from "node:timers/promises";
import type { QueueBackend } from "../../../src/queuefs/contract.ts";
import { openBackend } from "../../../src/queuefs/open.ts";
import { startWorker } from "../../../src/queuefs/worker.ts";

export const QUEUES = ["high", "normal", "low"];

export function startLoggingWorker(backend: QueueBackend, log: string, name: string) {
  const write = (line: object) => appendFileSync(log, `${JSON.stringify({ name, ...line })}\n`);
  write({ type: "free" });
  return startWorker(backend, QUEUES, async ({ id, attempts }, { queue }) => {
    write({ type: "started", id, queue, attempts });
    await setTimeout(10);
    write({ type: "free", id });
  }, { leaseMs: 1000, idleMs: 20, maxAttempts: 1000, onEvent() {} });
}

if (import.meta.main) {
  const [url, log, name] = process.argv.slice(2);
  process.stdin.on("end", () => process.exit()).resume();
  await startLoggingWorker(await openBackend(url, { recoverStale: true }), log, name).done;
}
