/** The last resort for a worktree of ours that a check left unreadable, or nested deeper than a path can name. */
import fs from "node:fs";
import { join } from "node:path";
import { errnoOf } from "../platform/durable.ts";
import { randomBytes } from "../platform/hash.ts";

/**
 * Removes all but `.git`. Each directory is moved to the top first: that keeps paths short, and fails for a mount,
 * which is nobody's debris.
 * @returns false where something stays
 */
export function emptyWorktree(top: string): boolean {
  try {
    for (const open = [top]; open.length > 0;) {
      const directory = open.pop()!;
      for (const entry of fs.readdirSync(directory, { withFileTypes: true })) {
        const path = join(directory, entry.name);
        if (directory === top && entry.name === ".git") continue;
        if (!entry.isDirectory()) {
          fs.unlinkSync(path);
          continue;
        }
        if ((fs.lstatSync(path).mode & 0o700) !== 0o700) fs.chmodSync(path, 0o700);
        open.push(join(top, `.agentq-${randomBytes(8).toString("hex")}`));
        fs.renameSync(path, open.at(-1)!);
      }
      if (directory !== top) fs.rmdirSync(directory);
    }
    return true;
  } catch (error) {
    if (errnoOf(error) === null) throw error;
    return false;
  }
}
