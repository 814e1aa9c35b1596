/** What a run must know about the managers that fill one kind of folder. */
import { posix } from "node:path";
import { openWorkTree, type WorkTree } from "../../../git/worktree/work-tree.ts";
import type { Install } from "../../settings/install.ts";
import type { Manager } from "../../settings/managers.ts";
import { quietly } from "../../../platform/quietly.ts";

/** A checkout and the paths of its commit. */
export interface Place {
  readonly files: WorkTree;
  readonly tracked: readonly string[];
  /** The setting `cache`, without what `install` adds. */
  readonly ownCache: readonly string[];
  /** Lists the untracked paths, without entering caches. Absent where nothing is installed. */
  readonly untracked?: () => string[];
  /** Starts to note which of these tracked files are read. Absent where nothing is installed. */
  readonly watch?: (paths: readonly string[]) => Watch;
}

export interface Reads {
  readonly paths: string[];
  /** Others may have been read through git, or copied unnoticed. */
  readonly isPartial: boolean;
}

/** Returns what was read since the watch began, or null if that is unknown. */
export type Watch = () => Reads | null;

export const placeOf = (
  path: string,
  tracked: string[],
  ownCache: readonly string[] = [],
): Place => (
  { files: openWorkTree(path), tracked, ownCache }
);

/** Managers that fill the same kind of folder. */
export interface Family {
  readonly managers: readonly Manager[];
  /** What they have installed. It is sealed, and removed before they install afresh. */
  folders(place: Place, installs: readonly Install[]): string[];
  /** Downloads in the checkout. Like an uncommitted lock file, they stay for an install from the same manifests. */
  downloads?(place: Place, installs: readonly Install[]): string[];
  /** The tracked files that they may read, besides the manifests. */
  inputs?(place: Place, installs: readonly Install[]): string[];
  /** What the installation depends on besides those files. It is kept only while this text stays the same. */
  conditions?(place: Place, installs: readonly Install[]): string;
  /** Why the commands must run although the packages are there. Null if they would do nothing but the `skipped` scripts. */
  whyAgain(place: Place, installs: readonly Install[], skipped?: readonly string[]): string | null;
  /** The files in these folders that were built from the checkout. Absent if they cannot be told apart. */
  ownFiles?(place: Place, folders: readonly string[]): string[];
  /** What the packages that were built from the checkout require. A build may take that from any file. */
  requirements?(place: Place, folders: readonly string[]): string;
  /** The shell text for one command. @param isKept whether this machine has fetched its packages */
  script(install: Install, place: Place, isKept: boolean): string;
}

export function read({ files }: Place, path: string): string {
  let text = "";
  quietly(() => text = files.readFile(path).toString());
  return text;
}

export const named = ({ tracked }: Place, name: RegExp): string[] =>
  tracked.filter((path) => name.test(posix.basename(path)));

export const namesIn = ({ files }: Place, folder: string): string[] =>
  files.isDirectory(folder) ? files.list(folder).map(({ name }) => name) : [];
