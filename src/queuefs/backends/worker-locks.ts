/**
 * Kernel locks that show the workers of a store or a database to be alive. Machines that were restored from one
 * snapshot have the same boot id and pid namespace, so each would otherwise find the other's workers dead.
 */
import { existsSync, readdirSync, unlinkSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { createLocked, lockShared } from "../../platform/fs/flock.ts";
import { kernelFileSystem } from "../../platform/fs/this-kernel.ts";
import { quietly } from "../../platform/quietly.ts";

export interface WorkerLocks {
  /** Locks a file for this worker, where that is possible. Returns the function that removes it. */
  announce(owner: string): () => void;
  /** False if the worker holds its lock, or if another kernel may have mounted the file system too. */
  trustsPid(owner: string): boolean;
}

const WORKER_ID = /^[0-9a-f]{16}$/;
const TRIES = 3;

/** Each file's path is `prefix`, followed by the random part of its worker's name. */
export function workerLocks(prefix: string): WorkerLocks {
  const directory = dirname(prefix);
  const isLocal = (): boolean => kernelFileSystem(directory) !== null;
  const idOf = (owner: string): string => owner.split("~").at(-1)!;

  function removeUnlocked(): void {
    const start = basename(prefix);
    for (const name of readdirSync(directory)) {
      if (!name.startsWith(start) || !WORKER_ID.test(name.slice(start.length))) continue;
      const lock = lockShared(join(directory, name));
      if (lock === null || lock === "held") continue;
      quietly(() => unlinkSync(join(directory, name)));
      lock.close();
    }
  }

  return {
    announce(owner) {
      if (!isLocal()) return () => {};
      quietly(removeUnlocked);
      const path = prefix + idOf(owner);
      // Another new worker may remove the file before it is locked.
      for (let left = TRIES; left > 0; left--) {
        const file = createLocked(path);
        if (file !== null && existsSync(path)) {
          return () => {
            quietly(() => unlinkSync(path));
            file.close();
          };
        }
        file?.close();
      }
      return () => {};
    },
    trustsPid(owner) {
      const lock = WORKER_ID.test(idOf(owner)) ? lockShared(prefix + idOf(owner)) : null;
      if (lock === "held") return false;
      lock?.close();
      return isLocal();
    },
  };
}
