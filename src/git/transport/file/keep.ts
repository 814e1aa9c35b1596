/**
 * Writes a `.keep` file beside a new pack, as git's receive-pack does, so that `git gc --prune=now` spares it
 * until refs reach its objects. The file names its owner, so that it can be removed if that process is killed.
 */
import { existsSync, readdirSync, rmSync } from "node:fs";
import { isAgentqError } from "../../../errors.ts";
import { isOrphaned } from "./ref-lock.ts";
import { discard } from "../../files.ts";

/** Removes the `.keep` file. */
export function releasePack(packPath: string): void {
  discard(packPath.replace(/\.pack$/, ".keep"));
}

/** Removes agentq's `.keep` files whose owner is known to be dead, by its pid or its marker in `lives`. */
export function releaseOrphans(packDirectory: string, lives: string): void {
  for (const path of keepFiles(packDirectory)) if (isOrphaned(path, lives)) discard(path);
}

export const keepFiles = (packDirectory: string): string[] =>
  readdirSync(packDirectory).filter((name) => name.endsWith(".keep"))
    .map((name) => `${packDirectory}/${name}`);

/** Removes the quarantines whose `.keep` file names a dead process. */
export function discardOrphans(objectsDirectory: string, lives: string): void {
  for (const directory of waiting(objectsDirectory)) {
    const keeps = keepFiles(`${directory}/pack`);
    if (keeps.length > 0 && keeps.every((path) => isOrphaned(path, lives))) {
      rmSync(directory, { recursive: true, force: true });
    }
  }
}

/** The quarantine directories that have a `pack` subdirectory. */
const waiting = (objectsDirectory: string): string[] =>
  readdirSync(objectsDirectory).filter((name) => name.startsWith("tmp_objdir-incoming-"))
    .map((name) => `${objectsDirectory}/${name}`)
    .filter((directory) => existsSync(`${directory}/pack`));

/** Whether the error means that a file vanished. `git gc --prune=now` deletes temporary files that are in use. */
export const isVanished = (error: unknown) =>
  isAgentqError(error, "io-error") && error.details?.errno === "ENOENT";

/** Repeats `work` if its files vanish. */
export function persistently<T>(work: () => T): T {
  for (let tries = 1;; tries++) {
    try {
      return work();
    } catch (error) {
      if (!isVanished(error) || tries >= 8) throw error;
    }
  }
}
