/** Removes stale locks of write-once refs. No later update of such a ref would break a killed writer's lock. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { removeFile } from "../../platform/fs/remove-file.ts";
import { isOrphaned } from "../transport/file/ref-lock.ts";
import { withLock } from "./ref-update.ts";
import { pendingValue } from "./refs.ts";

/** Removes the locks directly below `prefix` whose owners are known to be dead. Never throws. */
export function removeStaleRefLocks(commonDir: string, prefix: string): void {
  const directory = join(commonDir, prefix);
  try {
    for (const name of readdirSync(directory).filter((name) => name.endsWith(".lock"))) {
      const lock = join(directory, name);
      if (!isOrphaned(lock, commonDir)) continue;
      withLock(lock, name, commonDir, () => removeFile(pendingValue(lock.replace(/\.lock$/, ""))));
    }
  } catch {
    // The directory may not exist yet. After any other error, the next run tries again.
  }
}
