/**
 * Keeps what an install writes into a worktree out of its commits.
 *
 *   a tracked file that it has changed   is restored, and the changed version goes into the git directory
 *   a new lock file                      is removed, because its user may want to commit one later
 *   a file among the packages            stays out, however it changes
 *   another new file that is not ignored stays out while it is unchanged, and then stops a commit
 *
 * Beside work, what it writes may follow from that work, as a lock file follows from its manifest. So such a new file
 * stops a commit at once, and only a clean file that cannot follow from the work is restored.
 */
import type { Buffer } from "node:buffer";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { attempt } from "../../../../errors.ts";
import { writeLeaf } from "../../../../git/checkout/checkout-write.ts";
import { mergeBases } from "../../../../git/history/history.ts";
import { readIndex, readSparseIndex } from "../../../../git/index/index-file.ts";
import { expandTree } from "../../../../git/index/tree-leaves.ts";
import { changedLeaves } from "../../../../git/index/write-tree.ts";
import { treeOf } from "../../../../git/objects/commit.ts";
import { listPaths } from "../../../../git/paths/path-quote.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { noteLocalData, noteUnignored, readUnignored } from "../../../../git/worktree/unignored.ts";
import { fileComparison, headTree, unstagedChanges } from "../../../../git/worktree/status.ts";
import { openWorkTree } from "../../../../git/worktree/work-tree.ts";
import { pathText } from "../../../../merge/state.ts";
import { quietly } from "../../../../platform/quietly.ts";
import { ignoredPaths, trackedPaths } from "../../../checks/checkouts/ignored-paths.ts";
import { pathMatcher } from "../../../settings/path-patterns.ts";

/** Where a `setup` usually installs, besides `cache`. */
export const USUAL_FOLDERS: readonly string[] = ["node_modules", ".venv"];

type Warn = (text: string) => void;

const UNDONE = "agentq-undone";

const indexOf = ({ gitDir, objects }: Repository) =>
  readSparseIndex(join(gitDir, "index"), objects.format);

/** Lists the untracked paths, ignored or not. An ignored folder, a cache or a nested repository is not entered. */
export function untrackedIn(clone: Repository, cache: readonly string[]): string[] {
  const [files, tracked] = [openWorkTree(clone.workTree!), trackedPaths(clone)];
  const [isIgnored, isCache] = [ignoredPaths(clone, files.root, tracked), pathMatcher(cache)];
  const found: string[] = [];
  const folders = [""];
  for (const folder of folders) {
    for (const { name, isDirectory } of attempt(() => files.list(folder)) ?? []) {
      const path = folder === "" ? name : `${folder}/${name}`;
      if (name === ".git") continue;
      const isEntered = isDirectory && files.glance(`${path}/.git`) === null &&
        (tracked.has(path) || !isCache(path, true) && !isIgnored(pathText(path), true));
      if (isEntered) folders.push(path);
      else if (!tracked.has(path)) found.push(path);
    }
  }
  return found;
}

/** Those of the paths that git does not ignore. */
function exposedAmong(clone: Repository, paths: readonly string[]): string[] {
  if (paths.length === 0) return [];
  const files = openWorkTree(clone.workTree!);
  const isIgnored = ignoredPaths(clone, files.root);
  // A folder may ignore its own content, as `.venv` does.
  return paths.filter((path) =>
    !isIgnored(pathText(files.isDirectory(path) ? `${path}/.gitignore` : path))
  );
}

/** The new files that a commit would take, apart from those in a cache. */
function newFilesIn(clone: Repository, cache: readonly string[]): string[] {
  const [files, noted] = [openWorkTree(clone.workTree!), readUnignored(clone.gitDir)];
  const isCache = pathMatcher(cache);
  return exposedAmong(clone, untrackedIn(clone, cache))
    .filter((path) => !files.isDirectory(path) && !isCache(path) && !noted.has(path));
}

/** The tracked files whose content the index lacks, apart from those in conflict. */
function editedIn(clone: Repository): string[] {
  const index = indexOf(clone);
  return [
    ...[...unstagedChanges(clone, clone.workTree!, index)].filter(({ kind }) =>
      kind !== "filtered"
    ),
    ...index.entries.filter(({ intentToAdd }) => intentToAdd),
  ].map(({ path }) => path);
}

/** Whether a commit would take something that the index lacks. */
export const hasUnstagedWork = (clone: Repository, cache: readonly string[]): boolean =>
  editedIn(clone).length > 0 || newFilesIn(clone, cache).length > 0;

/** The paths at which the index differs from a tree, as it also does in a conflict. */
function stagedSince(clone: Repository, tree: Oid): string[] {
  const index = readIndex(join(clone.gitDir, "index"), clone.objects);
  const { leaves } = expandTree(clone.objects, tree, { known: index });
  return changedLeaves(leaves, index.entries).map(({ path }) => path);
}

/** The paths that HEAD's unlanded commits change, with those that are staged. Null if the clone cannot tell. */
function unlandedIn(clone: Repository, tip: Oid | null): string[] | null {
  if (tip === null) return null;
  return attempt(() => {
    const [base] = mergeBases(clone.objects, tip, clone.head().oid!);
    return base ? stagedSince(clone, treeOf(clone.objects, base)) : null;
  }) ?? null;
}

const contentOf = (clone: Repository, path: string): Buffer | null =>
  attempt(() => openWorkTree(clone.workTree!).readFile(path)) ?? null;

/** Keeps a version of a file in the git directory. Returns false if that fails. */
function saveVersion({ gitDir }: Repository, path: string, content: Buffer | null): boolean {
  const saved = openWorkTree(gitDir);
  return content === null || quietly(() => {
    if (saved.glance(`${UNDONE}/${path}`) !== null) saved.remove(`${UNDONE}/${path}`);
    saved.createFile(`${UNDONE}/${path}`, content, false);
  });
}

function restoreTracked(clone: Repository, selects: (path: string) => boolean, warn: Warn): void {
  const index = indexOf(clone);
  const { files, objects, settings, attributes } = fileComparison(clone, clone.workTree!, index);
  // A file with a filter, as of Git LFS, cannot be written from the index.
  const changed = editedIn(clone).filter((path) =>
    selects(path) && typeof attributes.of(path).get("filter") !== "string"
  );
  if (changed.length === 0) return;
  // Its user may have saved a file during the install, so no version is lost.
  if (!changed.every((path) => saveVersion(clone, path, contentOf(clone, path)))) {
    return warn(`the install has changed ${listPaths(changed)}. Do not commit that`);
  }
  for (const path of changed) {
    if (files.glance(path) !== null) files.remove(path);
    const entry = index.entries.find((one) => one.path === path)!;
    writeLeaf(files, objects, settings, attributes, entry);
  }
  const folder = join(clone.gitDir, UNDONE);
  warn(`undid the install's changes of ${listPaths(changed)}. Its versions are in ${folder}`);
}

/** @param edits what the edited files held before the install */
function reportTracked(
  clone: Repository,
  edits: ReadonlyMap<string, Buffer | null>,
  warn: Warn,
): void {
  const changed = [...new Set([...editedIn(clone), ...edits.keys()])].filter((path) =>
    !isDeepStrictEqual(edits.get(path), contentOf(clone, path))
  );
  if (changed.length === 0) return;
  warn(`the install has changed ${listPaths(changed)}. Check that this belongs to your work`);
  const saved = changed.filter((path) =>
    edits.get(path) && saveVersion(clone, path, edits.get(path)!)
  );
  if (saved.length === 0) return;
  warn(`your earlier version of ${listPaths(saved)} is in ${join(clone.gitDir, UNDONE)}`);
}

/**
 * Call this before an install, and its result afterwards, whether it has passed or not.
 * @param locks the lock files that it may create
 * @param unaffectedBy selects the files whose new content cannot follow from work on these paths
 * @returns a function that returns the new untracked paths
 */
export function watchByProducts(
  clone: Repository,
  { cache, locks, hasCommits, tip, unaffectedBy }: {
    readonly cache: readonly string[];
    readonly locks: readonly string[];
    readonly hasCommits: boolean;
    readonly tip: Oid | null;
    readonly unaffectedBy: (work: readonly string[]) => (path: string) => boolean;
  },
  warn: Warn,
): () => string[] {
  const before = new Set(untrackedIn(clone, []));
  const conflicted = indexOf(clone).entries.filter(({ stage }) => stage > 0).map(({ path }) =>
    path
  );
  const edits = new Map(
    [...editedIn(clone), ...conflicted].map((path) => [path, contentOf(clone, path)]),
  );
  const uncommitted = new Set([
    ...edits.keys(),
    ...stagedSince(clone, headTree(clone)),
    ...newFilesIn(clone, [...USUAL_FOLDERS, ...cache]),
  ]);
  const isBesideWork = hasCommits || uncommitted.size > 0;
  const committed = hasCommits ? unlandedIn(clone, tip) : [];
  const isUnaffected = committed === null
    ? () => false
    : unaffectedBy([...uncommitted, ...committed]);

  return () => {
    restoreTracked(clone, (path) => !uncommitted.has(path) && isUnaffected(path), warn);
    if (isBesideWork) reportTracked(clone, edits, warn);
    const files = openWorkTree(clone.workTree!);
    const added = untrackedIn(clone, []).filter((path) => !before.has(path));
    const newLocks = exposedAmong(clone, added.filter((path) => locks.includes(path)));
    newLocks.forEach((path) => files.remove(path));
    const remaining = added.filter((path) => !newLocks.includes(path));
    const exposed = exposedAmong(clone, remaining);
    if (exposed.length > 0) {
      const isPackage = pathMatcher(USUAL_FOLDERS);
      const others = exposed.filter((path) => !isPackage(path));
      // In an agent's sandbox, the git directory may be read-only.
      quietly(() => {
        noteLocalData(clone.gitDir, exposed.filter((path) => isPackage(path)));
        noteUnignored(clone.gitDir, others, isBesideWork ? undefined : files);
      });
      warn(`the install has created ${listPaths(exposed)}, which no .gitignore covers`);
    }
    return remaining;
  };
}
