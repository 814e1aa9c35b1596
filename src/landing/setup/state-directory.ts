/** Finds a state directory where the home directory is read-only, as it is in most agents' sandboxes. */
import fs from "node:fs";
import { join } from "node:path";
import { nodeOs } from "../../platform/builtins.ts";
import { isReadOnly } from "../../platform/fs/read-only.ts";

/**
 * The first writable one of `usual`, a directory in the clone's `.git`, and one in the temporary directory.
 * The clone comes before the latter, which a sandbox may empty after each call. If none is writable, the
 * result is `usual`, so that the error names it.
 */
export function writableStateDirectory(usual: string, commonDir: () => string | undefined): string {
  if (!isReadOnly(usual)) return usual;
  const clone = commonDir();
  const inClone = clone && join(clone, "agentq", "state");
  if (inClone && !isReadOnly(inClone)) return inClone;
  const temporary = join(nodeOs().tmpdir(), `agentq-state-${process.geteuid?.() ?? 0}`);
  return makePrivate(temporary) && !isReadOnly(temporary) ? temporary : usual;
}

/** Anyone can create names in /tmp, and stored verdicts are trusted, so the directory must be this user's alone. */
function makePrivate(path: string): boolean {
  try {
    fs.mkdirSync(path, { recursive: true, mode: 0o700 });
    const stat = fs.lstatSync(path);
    return stat.isDirectory() && stat.uid === process.geteuid?.() && !(stat.mode & 0o022);
  } catch {
    return false;
  }
}
