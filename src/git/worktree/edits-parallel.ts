/**
 * Finds the edits of several work trees on several threads, because most of the time goes to one stat call a file.
 * Every thread, the caller's too, takes the next work tree from a shared counter.
 */
import { nodeOs, nodeWorkerThreads } from "../../platform/builtins.ts";
import { threadEntry } from "../../platform/thread-entry.ts";
import { openRepository, type Repository } from "../repository/repository.ts";
import { type Edits, findEdits } from "./edits.ts";

export interface EditsTask {
  readonly workTrees: readonly string[];
  /** The index of the next work tree, in shared memory. */
  readonly next: Int32Array;
}

type Found = [workTree: string, edits: Edits][];

const MAX_THREADS = 4;

/** A work tree that could not be read is left out. Call `findEdits` for it to get the error. */
export async function findEditsInParallel(
  workTrees: readonly string[],
): Promise<Map<string, Edits>> {
  const task: EditsTask = { workTrees, next: new Int32Array(new SharedArrayBuffer(4)) };
  const threads = Math.min(MAX_THREADS, nodeOs().availableParallelism(), workTrees.length);
  const workers = Array.from({ length: threads - 1 }, () => runInWorker(task));
  const shares = await Promise.all([...workers, runEditsTask(task)]);
  return new Map(shares.flat());
}

/** Returns nothing if the thread fails. */
export async function runInWorker(task: EditsTask): Promise<Found> {
  const worker = new (nodeWorkerThreads().Worker)(threadEntry("git/worktree/edits-thread"));
  const found = await new Promise<Found>((resolve) => {
    worker.once("message", resolve);
    worker.once("error", () => resolve([]));
    worker.once("exit", () => resolve([]));
    worker.postMessage(task);
  });
  await worker.terminate();
  return found;
}

export function runEditsTask({ workTrees, next }: EditsTask): Found {
  const found: Found = [];
  for (;;) {
    const workTree = workTrees[Atomics.add(next, 0, 1)];
    if (workTree === undefined) return found;
    let repository: Repository | undefined;
    try {
      repository = openRepository(workTree);
      found.push([workTree, findEdits(repository, workTree)]);
    } catch {
      // An error would lose its code on the way between threads.
    } finally {
      repository?.close();
    }
  }
}
