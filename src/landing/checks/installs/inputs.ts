/** The tracked files that an install may read, besides the manifests that its receipt covers. */
import { join, posix } from "node:path";
import { attempt } from "../../../errors.ts";
import { readSparseIndex } from "../../../git/index/index-file.ts";
import { isGitlinkMode } from "../../../git/objects/tree.ts";
import { openRepository } from "../../../git/repository/repository.ts";
import { parentOf } from "../../../git/worktree/work-tree.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { hash } from "../../../platform/hash.ts";
import type { Install } from "../../settings/install.ts";
import { type Manager, MANAGERS } from "../../settings/managers.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import type { Place } from "./family.ts";

/** The manifests and lock files of these managers. One may read those of another, as Bun does with npm's lock file. */
export const filesOf = (managers: readonly Manager[]): string[] =>
  managers.flatMap((one) => [...MANAGERS[one].manifests, ...Object.keys(MANAGERS[one].locks)]);

/** The files with one of these names, in these folders and in those above them. */
export function settingsIn(
  { tracked }: Place,
  folders: readonly string[],
  names: readonly string[],
): string[] {
  const around = new Set([""]);
  for (let folder of folders) for (; folder !== ""; folder = parentOf(folder)) around.add(folder);
  const isManifest = pathMatcher(names);
  return tracked.filter((path) => around.has(parentOf(path)) && isManifest(posix.basename(path)));
}

/** All that may be a path in a text: each quoted string, and each word without its option, variable or protocol. */
export const wordsIn = (text: string): string[] =>
  [/(?<=")[^"\n]+(?=")|(?<=')[^'\n]+(?=')/g, /[^\s"'=,;#]+/g, /[^\s"'=,;#:()[\]{}]+/g]
    .flatMap((word) => text.match(word) ?? []);

/** The paths that these names may stand for, as seen from each of the folders. */
export const pathsFrom = (folders: readonly string[], names: readonly string[]): string[] =>
  names.flatMap((name) => folders.map((folder) => posix.join(folder, byteString(name))));

/** The tracked files that the commands name, in their arguments or in their variables. */
export function namedByCommands({ tracked }: Place, installs: readonly Install[]): string[] {
  const named = new Set(
    installs.flatMap(({ folder, command, words }) =>
      pathsFrom([byteString(folder)], [
        ...wordsIn(command),
        ...words.map((word) => word.replace(/^-[a-z]/, "")),
      ])
    ),
  );
  return tracked.filter((path) => named.has(path));
}

/** Null for a file that is missing. */
export const digestOfFile = ({ files }: Place, path: string): string | null =>
  attempt(() => {
    const isLink = files.glance(path)?.isSymbolicLink();
    return hash("sha256", isLink ? files.readLink(path) : files.readFile(path));
  }) ?? null;

/** The id of each submodule's commit, and of each other tracked file that `isStored` accepts, after its path. */
export function storedIds(
  { tracked, files }: Place,
  isStored: (path: string) => boolean = () => false,
): [path: string, oid: string][] {
  if (!tracked.some((path) => path === ".gitmodules" || isStored(path))) return [];
  const { gitDir, objects } = openRepository(files.root);
  return readSparseIndex(join(gitDir, "index"), objects.format).entries
    .filter(({ path, mode }) => isGitlinkMode(mode) || isStored(path))
    .map(({ path, oid }) => [path, oid]);
}
