/**
 * Folders that this user cannot remove, such as those that a container has filled as root. They are renamed, so that no
 * check sees them, and deleted once that is possible.
 *
 *   <pool or tmp>/agentq-left-<uid>-<random>    a folder that was set aside
 *   <state>/unremovable/<its name>              its path and size, see unremovable-list.ts
 *
 * Only the name marks a folder. If a process dies before it has written the record, a later run writes it.
 */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { attempt, isAgentqError } from "../../../errors.ts";
import { namesIn, realPathOrNull } from "../../../git/files.ts";
import { emptyDirectory } from "../../../git/worktree/worktree-empty.ts";
import { errnoOf } from "../../../platform/fs/durable.ts";
import { mountPoints } from "../../../platform/fs/mount.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { randomBytes } from "../../../platform/hash.ts";
import { quietly } from "../../../platform/quietly.ts";
import { isSetAside, ownPrefix, readRecord, recordsOf } from "./unremovable-list.ts";

export function isDenied(error: unknown): boolean {
  const errno = isAgentqError(error) ? error.details?.errno : errnoOf(error);
  return errno === "EACCES" || errno === "EPERM";
}

/** Only another user's directory counts, because agentq fixes the permissions of its own. */
export function isUnwritable(directory: string): boolean {
  try {
    if (fs.lstatSync(directory).uid === process.geteuid?.()) return false;
    fs.accessSync(directory, fs.constants.R_OK | fs.constants.W_OK | fs.constants.X_OK);
    return false;
  } catch (error) {
    return errnoOf(error) === "EACCES";
  }
}

export function hasMount(folder: string): boolean {
  const below = byteString(`${realPathOrNull(folder) ?? folder}/`);
  return mountPoints().some((point) => `${point}/`.startsWith(below));
}

/**
 * Renames a folder into `parent`. Another user's folder can only get a new name in its own parent.
 * A folder with a mount stays, because the user will be told to delete what is set aside.
 * @returns false if it stays
 */
export function setAside(folder: string, parent: string = dirname(folder)): boolean {
  const aside = join(parent, ownPrefix() + randomBytes(8).toString("hex"));
  return !hasMount(folder) && quietly(() => fs.renameSync(folder, aside));
}

/** Measures what can be read of a folder, and finds a directory in it that cannot be emptied. */
export function survey(folder: string): { bytes: number; obstacle: string | null } {
  const paths = [folder];
  let bytes = 0;
  let obstacle: string | null = null;
  for (const path of paths) {
    const stat = attempt(() => fs.lstatSync(path));
    bytes += (stat?.blocks ?? 0) * 512;
    if (!stat?.isDirectory()) continue;
    if (obstacle === null && isUnwritable(path)) obstacle = path;
    for (const name of namesIn(path)) paths.push(join(path, name));
  }
  return { bytes, obstacle };
}

/** Records the folders in `parents` that were set aside and have no record yet. It never throws. */
export function recordSetAside(state: string | null, parents: readonly string[]): void {
  if (state === null) return;
  for (const parent of new Set(parents)) {
    for (const name of namesIn(parent).filter(isSetAside)) {
      const [path, record] = [join(parent, name), join(recordsOf(state), name)];
      quietly(() => {
        if (readRecord(record)?.path === path || !isOwn(path)) return;
        fs.mkdirSync(dirname(record), { recursive: true });
        // The rename changes the directory, which ends the cached output of `status`.
        fs.writeFileSync(`${record}.new`, JSON.stringify({ path, ...survey(path) }));
        fs.renameSync(`${record}.new`, record);
      });
    }
  }
}

/** Anyone can create such a name in /tmp. */
function isOwn(path: string): boolean {
  const [folder, parent] = [fs.lstatSync(path), fs.statSync(dirname(path))];
  const uid = process.geteuid?.();
  return folder.isDirectory() &&
    (folder.uid === uid || parent.uid === uid && !(parent.mode & 0o002));
}

/** Deletes the recorded folders whose obstacle is gone, and forgets those that were deleted. It never throws. */
export function removeSetAside(state: string, hasTime: () => boolean): void {
  for (const name of namesIn(recordsOf(state))) {
    const file = join(recordsOf(state), name);
    const record = readRecord(file);
    if (record === null || record.obstacle !== null && isUnwritable(record.obstacle)) continue;
    const { path } = record;
    quietly(() => {
      if (fs.existsSync(path)) {
        if (!hasTime() || !isOwn(path) || hasMount(path)) return;
        emptyDirectory(path, hasTime);
        quietly(() => fs.rmdirSync(path));
      }
      // What remains is measured again.
      fs.unlinkSync(file);
      if (fs.existsSync(path)) recordSetAside(state, [dirname(path)]);
    });
  }
}
