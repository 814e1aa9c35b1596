/** Detects directories that a sandbox, a mount or permissions protect from this process. */
import fs from "node:fs";
import { dirname, join } from "node:path";

/**
 * Whether this process is forbidden to write in `directory`, or to create it. A full disk does not count.
 * It tries a write, because access(2) knows nothing of Landlock.
 */
export function isReadOnly(directory: string): boolean {
  const probe = join(directory, ".agentq-probe");
  try {
    // With a fixed name, the next call removes a probe that a killed process left.
    if (!fs.existsSync(probe)) fs.mkdirSync(probe);
    fs.rmdirSync(probe);
    return false;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "ENOENT") return code === "EROFS" || code === "EACCES" || code === "EPERM";
    const parent = dirname(directory);
    return parent !== directory && !fs.existsSync(directory) && isReadOnly(parent);
  }
}
