/**
 * Writes the regular files of a large checkout with two threads. Each thread inflates objects and creates
 * files.
 *
 *   this thread ──task──▶ worker:  both take ranges of the list from one shared counter
 *               ◀─stats── when the counter is at the end
 *
 * The second thread only creates files at unused paths. It skips any file that it cannot write (the path is
 * taken, an object is missing, the disk is full), and the caller then writes that file or reports the
 * error. If the thread cannot start, the caller does all the work. The thread finishes before the caller
 * continues, and never outlives the process.
 */
import { Buffer } from "node:buffer";
import { nodeOs, nodeWorkerThreads } from "../../platform/builtins.ts";
import { threadEntry } from "../../platform/thread-entry.ts";
import { readStat, STAT_BYTES, type StatData, writeStat } from "../index/file-stat.ts";
import { type ObjectStore, openObjectStore } from "../objects/odb.ts";
import { writePlain } from "./checkout-write.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import { openWorkTree } from "../worktree/work-tree.ts";
import { formatOf } from "../objects/object-format.ts";
import type { ObjectFormat } from "../types.ts";
import { asBuffer } from "../objects/oid.ts";

/** The task that is sent to the worker thread. */
export interface ShareTask {
  readonly root: string;
  /** Default: SHA-1. */
  readonly format?: ObjectFormat | undefined;
  /** The repository's own object directory, then its alternates. */
  readonly objectDirectories: readonly string[];
  /** "mode oid path" for each file, NUL between them; the paths are byte strings. */
  readonly files: string;
  /** A shared counter: the start of the next range. */
  readonly next: SharedArrayBuffer;
}

/** The worker's reply: the list positions that it wrote, and the stat data of each as the index stores it. */
export interface ShareDone {
  readonly places: readonly number[];
  readonly stats: Uint8Array;
}

/** With fewer files than this, starting a thread costs more time than it saves. */
export const ENOUGH_TO_SHARE = 2000;
/** The number of files that a thread takes at once. */
const STRETCH = 128;
/** The worker stops after this many failures, because they suggest a general problem. */
const MAX_FAILURES = 16;
/** The size of each thread's cache of pack slices and delta bases. */
const CACHE_BYTES = 4 * 1024 * 1024;

/** A handle on the worker thread. */
export interface Helper {
  /** Claims the next range [from, to) of the list for the calling thread. Returns null if none is left. */
  take(): readonly [number, number] | null;
  /** Stops the worker, leaving unclaimed ranges unwritten. Returns the stat data of the files that it wrote. */
  finish(): Promise<ReadonlyMap<number, StatData>>;
}

/** Starts a worker for `leaves`, regular files that need no conversion. Returns null if it would not pay off. */
export function startHelper(
  root: string,
  objectDirectories: readonly string[],
  leaves: readonly TreeLeaf[],
): Helper | null {
  if (leaves.length < ENOUGH_TO_SHARE || nodeOs().availableParallelism() < 2) return null;
  const next = new SharedArrayBuffer(4);
  const task: ShareTask = {
    root,
    format: formatOf(leaves[0]!.oid),
    objectDirectories,
    files: leaves.map(({ mode, oid, path }) => `${mode} ${oid} ${path}`).join("\0"),
    next,
  };
  const worker = new (nodeWorkerThreads().Worker)(threadEntry("git/checkout/checkout-thread"));
  const done = new Promise<ShareDone | null>((resolve) => {
    worker.once("message", resolve);
    worker.once("error", () => resolve(null));
    worker.once("exit", () => resolve(null));
  });
  worker.postMessage(task);
  return {
    take: () => takeStretch(next, leaves.length),
    async finish() {
      Atomics.store(new Int32Array(next), 0, leaves.length);
      const answer = await done;
      await worker.terminate();
      return answer === null ? new Map() : statsOf(answer);
    },
  };
}

function takeStretch(next: SharedArrayBuffer, length: number): readonly [number, number] | null {
  const from = Atomics.add(new Int32Array(next), 0, STRETCH);
  return from < length ? [from, Math.min(from + STRETCH, length)] : null;
}

/** Opens the objects with small caches. Those of the repository would fill up with what is never read again. */
export function openForOnePass(
  [directory, ...alternates]: readonly string[],
  format: ObjectFormat | undefined,
): ObjectStore {
  return openObjectStore(directory!, {
    format,
    cacheBytes: CACHE_BYTES,
    alternates: alternates.join(":"),
  });
}

/** Runs in the worker thread and writes its share of the files. */
export function doShare(task: ShareTask): ShareDone {
  const objects = openForOnePass(task.objectDirectories, task.format);
  const tree = openWorkTree(task.root);
  const files = task.files.split("\0");
  const places: number[] = [];
  const stats = Buffer.alloc(files.length * STAT_BYTES);
  let failures = 0;
  for (;;) {
    const stretch = failures < MAX_FAILURES ? takeStretch(task.next, files.length) : null;
    if (stretch === null) break;
    for (let at = stretch[0]; at < stretch[1]; at++) {
      const text = files[at]!;
      const space = text.indexOf(" ");
      const end = space + 1 + objects.format.digits;
      const leaf = {
        mode: Number(text.slice(0, space)),
        oid: text.slice(space + 1, end),
        path: text.slice(end + 1),
      };
      const stat = writePlain(tree, objects, leaf);
      if (stat === null) failures++;
      else {
        writeStat(stats, places.length * STAT_BYTES, stat);
        places.push(at);
      }
    }
  }
  objects.close();
  return { places, stats };
}

function statsOf({ places, stats }: ShareDone): Map<number, StatData> {
  const data = asBuffer(stats);
  return new Map(places.map((place, i) => [place, readStat(data, i * STAT_BYTES)]));
}
