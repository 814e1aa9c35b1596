/** Prepares a state directory in an unusual place: in a working tree, or where the home directory is read-only. */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { nodeOs } from "../../../platform/builtins.ts";
import { isReadOnly } from "../../../platform/fs/read-only.ts";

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

/**
 * Makes a new state directory in a working tree ignore itself, so that no commit takes its files along. A directory
 * that has files already may hold the user's own.
 */
export function keepOutOfCommits(state: string): void {
  try {
    if (fs.existsSync(state) && fs.readdirSync(state).length > 0 || !isInWorkTree(state)) return;
    fs.mkdirSync(state, { recursive: true, mode: 0o700 });
    fs.writeFileSync(join(state, ".gitignore"), "# This folder holds agentq's local state.\n*\n", {
      flag: "wx",
    });
  } catch {
    // Another process was first, or no state can be written there either.
  }
}

function isInWorkTree(path: string): boolean {
  const parent = dirname(path);
  return parent !== path && (fs.existsSync(join(parent, ".git")) || isInWorkTree(parent));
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
