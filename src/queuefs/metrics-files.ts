/**
 * Stores worker counters for `queue metrics`. Each worker has one small file, which it replaces atomically. A new
 * worker takes over the file of a dead one by renaming it, which only one worker can do. So the number of files never
 * exceeds the peak number of concurrent workers.
 */
import { createHash } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { readPlainFile } from "../platform/fs/plain-file.ts";
import { assertUsableUmask } from "../platform/fs/umask.ts";
import { quietly } from "../platform/quietly.ts";
import { addMetrics, emptyMetrics, type WorkerMetrics } from "./metrics.ts";
import { parseOwner } from "./owner.ts";

/** The size limit for a counters file, far more than six numbers need. */
const MAX_BYTES = 64 * 1024;

const counter = z.int().check(z.gte(0));
export const countersSchema = z.object({
  processed: counter,
  requeue_count: counter,
  error_count: counter,
  failed_count: counter,
  recovered_count: counter,
  stale_count: counter,
});

/** The directory for one queue of the backend with that identity, below agentq's state directory. */
export function metricsDirectory(
  stateDirectory: string,
  identity: string,
  queue: string,
): string {
  const name = createHash("sha256").update(`${identity}\n${queue}`).digest("hex").slice(0, 32);
  return join(stateDirectory, "queue-metrics", name);
}

export interface MetricsFile {
  /** Writes the current counters. They are only telemetry, so the file is not synced and failures are ignored. */
  save(metrics: WorkerMetrics): void;
}

/** Opens this worker's file; what it saves is added to what the file held when it was taken over. */
export function openMetricsFile(directory: string, owner: string): MetricsFile {
  const path = join(directory, `${owner}.json`);
  let base = emptyMetrics();
  /** This worker's counters as last saved, or null if it has no file yet. */
  let saved: WorkerMetrics | null = null;
  try {
    assertUsableUmask(directory); // A bad umask would create an inaccessible state directory.
    mkdirSync(directory, { recursive: true });
    for (const name of readdirSync(directory)) {
      const other = parseOwner(name.replace(/\.json$/, ""));
      if (!name.endsWith(".json") || other.kind !== "worker" || other.liveness() !== "gone") {
        continue;
      }
      // Another new worker may be faster.
      if (!quietly(() => renameSync(join(directory, name), path))) continue;
      base = readMetrics(path) ?? base;
      saved = emptyMetrics();
      break;
    }
  } catch {
    // Counting goes on in memory.
  }
  return {
    save(metrics) {
      try {
        assertUsableUmask(directory);
        // The file was removed with its queue. A new queue with the same name starts counting from zero.
        if (saved !== null && !existsSync(path)) base = negative(saved);
        mkdirSync(directory, { recursive: true });
        const temporary = `${path}.tmp`;
        quietly(() => unlinkSync(temporary));
        // "wx" creates a new file, and never writes through anything that has appeared at this path.
        writeFileSync(temporary, JSON.stringify(addMetrics(base, metrics)), { flag: "wx" });
        renameSync(temporary, path);
        saved = { ...metrics };
      } catch {
        // The next save may work.
      }
    },
  };
}

/** Deletes the counters of a removed queue. They are only telemetry, so failures are ignored. */
export function removeMetrics(directory: string): void {
  // After a failure, a later queue with the same name inherits the old counters.
  quietly(() => rmSync(directory, { recursive: true, force: true }));
}

function negative(metrics: WorkerMetrics): WorkerMetrics {
  const result = emptyMetrics();
  for (const name of Object.keys(result) as (keyof WorkerMetrics)[]) result[name] = -metrics[name];
  return result;
}

/** Sums the counters of all workers that have written to the directory. */
export function readAllMetrics(directory: string): WorkerMetrics {
  let names: string[];
  try {
    names = readdirSync(directory).filter((name) => name.endsWith(".json"));
  } catch {
    names = [];
  }
  return names.map((name) => readMetrics(join(directory, name)) ?? emptyMetrics()).reduce(
    addMetrics,
    emptyMetrics(),
  );
}

function readMetrics(path: string): WorkerMetrics | null {
  try {
    const bytes = readPlainFile(path, { limit: MAX_BYTES });
    if (bytes === null) return null;
    const parsed = countersSchema.safeParse(JSON.parse(new TextDecoder().decode(bytes)));
    return parsed.success ? parsed.data : null;
  } catch {
    return null;
  }
}
