/**
 * Makes a clone appear all at once. It is built in a temporary directory, which is then renamed to the destination.
 *
 * An existing empty destination may be a mount point or somebody's current directory, so it is not replaced. The clone is
 * built inside it and renamed to READY, and then its entries are moved up, `.git` last. If that is interrupted, the next
 * run moves the rest.
 */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { commandName } from "../../../advice/command.ts";
import { AgentqError } from "../../../errors.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import { errnoOf, writingTo } from "../../../platform/fs/durable.ts";
import { fsPath } from "../../../platform/fs/path-bytes.ts";
import { temporaryDirectory } from "../../../platform/fs/temporary.ts";

/** The start of the names of unfinished clones. */
export const UNFINISHED_CLONE = ".agentq-clone-";
const READY = `${UNFINISHED_CLONE}ready`;

/**
 * Calls `build` with an empty directory, and moves what it built to `directory`. If it throws, nothing is left.
 * @throws `destination-exists`, `io-error`
 */
export async function buildInPlace<T>(
  directory: string,
  build: (path: string) => Promise<T>,
): Promise<T> {
  const names = namesIn(directory);
  if (names?.some((name) => !name.startsWith(UNFINISHED_CLONE))) throw destinationExists(directory);
  const parent = names === null ? dirname(directory) : directory;
  const created = writingTo(parent, () => fs.mkdirSync(parent, { recursive: true }));
  const temporary = writingTo(parent, () => temporaryDirectory(parent, UNFINISHED_CLONE, 0o777));
  try {
    const result = await build(temporary);
    if (namesIn(directory)?.some((name) => !name.startsWith(UNFINISHED_CLONE))) {
      throw destinationExists(directory);
    }
    writingTo(
      directory,
      () => fs.renameSync(temporary, names === null ? directory : join(directory, READY)),
    );
    if (names !== null) finishMove(directory);
    return result;
  } catch (error) {
    fs.rmSync(temporary, { recursive: true, force: true });
    try {
      for (let path = parent; created && path.length >= created.length; path = dirname(path)) {
        fs.rmdirSync(path);
      }
    } catch {
      // Somebody else has started to use the directory.
    }
    throw error;
  }
}

/** Moves a finished clone's entries up into `directory`, without overwriting any. False if there is no such clone. */
export function finishMove(directory: string): boolean {
  const ready = join(directory, READY);
  if (!namesIn(directory)?.includes(READY)) return false;
  writingTo(directory, () => {
    const names = openWorkTree(ready).list("").map(({ name }) => name);
    for (const name of names.sort((a, b) => Number(a === ".git") - Number(b === ".git"))) {
      const target = fsPath(directory, name);
      if (!fs.lstatSync(target, { throwIfNoEntry: false })) {
        fs.renameSync(fsPath(ready, name), target);
      }
    }
    fs.rmSync(ready, { recursive: true });
  });
  return true;
}

/** Null if the directory does not exist. */
function namesIn(directory: string): string[] | null {
  return writingTo(directory, () => {
    try {
      return fs.readdirSync(directory);
    } catch (error) {
      if (errnoOf(error) === "ENOENT") return null;
      throw fs.statSync(directory).isDirectory() ? error : destinationExists(directory);
    }
  });
}

function destinationExists(directory: string): AgentqError {
  const isClone = fs.existsSync(join(directory, ".git"));
  return new AgentqError(
    "destination-exists",
    `${directory} exists and is not an empty directory.`,
    {
      details: { path: directory },
      ...(isClone &&
        {
          hint: `It is a clone already. Run ${
            commandName("sync")
          } in it, or name another directory.`,
        }),
    },
  );
}
