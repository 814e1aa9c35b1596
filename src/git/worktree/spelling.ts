/**
 * File names on disks that ignore case or Unicode form, where one file answers to several spellings.
 *
 * `foldName` says which spellings might be the same. Only the disk says which are: a name that can be opened, but that
 * its directory does not list, is another spelling of a listed one. All paths are byte strings.
 */
import { Buffer, isUtf8 } from "node:buffer";
import fs from "node:fs";
import { AgentqError } from "../../errors.ts";
import { byteString } from "../../platform/fs/path-bytes.ts";
import { groupBy } from "../../platform/group-by.ts";
import { IS_MACOS } from "../../platform/libc.ts";
import type { GitConfig } from "../config/config.ts";
import { quotePath } from "../paths/path-quote.ts";
import { foldName } from "../paths/path-safety.ts";
import { isDenied } from "./unreadable.ts";
import { parentOf, type WorkTree } from "./work-tree.ts";

/** The differences between names that a disk ignores. */
export interface Folding {
  readonly ignoresCase: boolean;
  readonly ignoresForm: boolean;
}

/** Probes the disk, because the configuration describes the one on which the clone was made. Null if names are bytes. */
export function foldingOf(
  root: string,
  config: GitConfig,
  ignoresCase: boolean = probeCase(root) ?? config.getBoolean("core.ignoreCase") ?? false,
): Folding | null {
  if (!ignoresCase && !IS_MACOS) return null;
  return { ignoresCase, ignoresForm: IS_MACOS || precomposes(config) };
}

const probeCase = (root: string): boolean | null =>
  fs.existsSync(`${root}/.git`) ? fs.existsSync(`${root}/.GIT`) : null;

const precomposes = (config: GitConfig): boolean =>
  config.getBoolean("core.precomposeUnicode") ?? false;

/** Applies `core.precomposeUnicode` to a path from the disk or from the user, unless the result is another file. */
export function precomposed(
  files: WorkTree,
  config: GitConfig,
  path: string,
  onDisk: (path: string) => string = spellingsOn(files),
): string {
  if (!/[\x80-\xff]/.test(path) || !precomposes(config)) return path;
  const bytes = Buffer.from(path, "latin1");
  const composed = isUtf8(bytes) ? byteString(bytes.toString("utf8").normalize("NFC")) : path;
  if (composed === path || foldingOf(files.root, config) === null) return path;
  const isMissing = files.glance(path) === null;
  return isMissing || onDisk(composed) === onDisk(path) ? composed : path;
}

export const nameOf = (path: string): string => path.slice(path.lastIndexOf("/") + 1);

export const childOf = (directory: string, name: string): string =>
  directory === "" ? name : `${directory}/${name}`;

/** Returns a function that spells a path as the disk lists it. It is valid until a file is added or removed. */
export function spellingsOn(files: WorkTree): (path: string) => string {
  const directories = new Map<string, { path: string; names: Map<string, string[]> }>();
  function onDisk(path: string): string {
    if (path === "") return "";
    const [parent, name] = [parentOf(path), nameOf(path)];
    let directory = directories.get(parent);
    if (directory === undefined) {
      const names = groupBy(namesIn(files, parent), (listed) => foldName(listed));
      directories.set(parent, directory = { path: onDisk(parent), names });
    }
    const similar = directory.names.get(foldName(name)) ?? [name];
    const stat = similar.includes(name) ? null : files.glance(path);
    // Some FUSE file systems give each spelling its own inode number, so that only settles a tie.
    const listed = stat &&
      similar.find((other) =>
        similar.length === 1 || files.glance(childOf(parent, other))?.ino === stat.ino
      );
    return childOf(directory.path, listed ?? name);
  }
  return onDisk;
}

function namesIn(files: WorkTree, directory: string): string[] {
  try {
    return files.list(directory).map(({ name }) => name);
  } catch (error) {
    if (isDenied(error)) return [];
    throw error;
  }
}

/**
 * Refuses files that this disk cannot hold side by side. Directories may share a name: their files end up in one.
 * @param matters limits the search to collisions that involve such a file
 * @throws `unsafe-path` with `details.collidesWith`
 */
export function refuseCollisions(
  { ignoresCase, ignoresForm }: Folding,
  leaves: readonly { readonly path: string }[],
  matters: (path: string) => boolean = () => true,
): void {
  const byKey = groupBy(leaves, ({ path }) => foldName(path, ignoresForm, ignoresCase));
  for (const [key, group] of byKey) {
    const clashing = [...group];
    for (let up = parentOf(key); up !== ""; up = parentOf(up)) {
      clashing.push(...byKey.get(up) ?? []);
    }
    if (clashing.length < 2 || !clashing.some(({ path }) => matters(path))) continue;
    const [first, second] = clashing.map(({ path }) => quotePath(path));
    throw new AgentqError(
      "unsafe-path",
      `This machine's disk cannot hold both ${first} and ${second}.`,
      {
        hint:
          "Rename one of them on a machine whose disk tells them apart, such as one with Linux. " +
          "If this clone already tracks both, make a new clone afterwards.",
        details: {
          path: second,
          reason: `the same name as ${first} on this file system`,
          collidesWith: first,
        },
      },
    );
  }
}
