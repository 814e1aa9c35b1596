/**
 * Garbage collection: deletes files that the committed state does not refer to. It runs under the lock, after the
 * state is durable, and never goes by age. A file that cannot be deleted is left as an orphan.
 */
import { AgentqError } from "../errors.ts";
import { ioError } from "../platform/fs/durable.ts";
import { admitDirectory } from "./admit.ts";
import { nameTwice, referencedObjects } from "./check.ts";
import { objectDirectory, payloadPath, TOKEN_PATTERN } from "./layout.ts";
import { allAnnouncements } from "./lock/announcements.ts";
import { holderLiveness } from "./lock/observed-lock.ts";
import { findLocks, removeDeadAnnouncements, removeStaleLock } from "./lock/stale.ts";
import { type StoreContext, transact } from "./state/transaction.ts";
import type { GcReport } from "./types.ts";

export async function gc(context: StoreContext): Promise<GcReport> {
  return await transact(context, ({ state }) => {
    const { paths, platform, policy } = context;
    const { files } = platform;
    // A duplicate key hides a reference, whose payload would then be mistaken for an orphan.
    const twice = nameTwice(context);
    if (twice !== null) {
      throw new AgentqError(
        "store-invalid",
        `${paths.state} has the duplicate key ${JSON.stringify(twice)}`,
        { details: { path: paths.state } },
      );
    }
    const reachable = referencedObjects(state);
    const left: string[] = [];
    let objects = 0;
    let removed = 0;
    const remove = (path: string, action: () => void): boolean => {
      try {
        action();
        return true;
      } catch (error) {
        left.push(ioError("remove", path, error).message);
        return false;
      }
    };
    // The state must be durable before its orphans are deleted, even if this process has synced it before.
    files.syncDirectory("admit.sync-parent", paths.namespace);
    admitDirectory(files, paths.objects, policy);
    for (const object of files.readdir(paths.objects)) {
      if (!TOKEN_PATTERN.test(object) || reachable.has(object)) continue;
      const directory = objectDirectory(paths, object);
      const payload = payloadPath(paths, object);
      const gone = remove(directory, () => {
        admitDirectory(files, directory, policy);
        if (files.readdir(directory).includes("payload.json")) {
          files.unlink("gc.unlink-payload", payload);
        }
        files.rmdir("gc.rmdir-object", directory);
      });
      if (gone) objects++;
    }
    for (const lock of findLocks(platform, paths.namespace)) {
      // Remove the lock files left by processes that died while recovering a lock.
      if (lock.path === paths.lock || holderLiveness(platform, lock) !== "gone") continue;
      if (removeStaleLock(platform, lock, "proved")) removed++;
    }
    removed += removeDeadAnnouncements(
      platform,
      allAnnouncements(platform, paths.namespace),
      "locked",
    );
    return { objects, files: removed, left };
  });
}
