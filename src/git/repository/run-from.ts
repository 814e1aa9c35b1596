/** Git runs ssh, credential helpers and askpass at the top of the work tree, wherever it was called. */
import fs, { existsSync } from "node:fs";
import { resolve } from "node:path";
import { shell } from "../../platform/process/shell.ts";
import { readAt, withFile } from "../files.ts";

/** Returns the spawn option that runs a program in `base`, or no option if that directory has been deleted. */
export function runFrom(base: string): { cwd?: string } {
  return existsSync(base) ? { cwd: base } : {};
}

/** Resolves a program's path against `base`. A name without a slash is left for the PATH lookup. */
export function programFrom(base: string, program: string): string {
  return program.includes("/") ? resolve(base, program) : program;
}

/** Returns the command to spawn. As in git, an executable script without a `#!` line is run by the shell. */
export function startable(
  file: string,
  args: readonly string[],
): { file: string; args: readonly string[] } {
  return file.includes("/") && isBareScript(file)
    ? { file: shell(), args: [file, ...args] }
    : { file, args };
}

function isBareScript(path: string): boolean {
  try {
    fs.accessSync(path, fs.constants.X_OK);
    const flags = fs.constants.O_RDONLY | fs.constants.O_NONBLOCK;
    const start = withFile(path, flags, (fd) => readAt(fd, 0, 80)).toString("latin1");
    return !start.startsWith("#!") && !start.includes("\0");
  } catch {
    return false;
  }
}
