/**
 * Keeps what an install writes into a worktree out of its commits.
 *
 *   a tracked file that it has changed   is restored, and the changed version goes into the git directory
 *   a new lock file                      is removed, because its user may want to commit one later
 *   a cache or a nested repository       is listed in `info/exclude`
 *   another new file that is not ignored stays out while it is unchanged, and then stops a commit
 *
 * Beside work, such a file may have been generated from it, so it stops a commit at once.
 *
 * A job's agent has not asked for the install, and nothing would tell its own files from those. So there, an install
 * that leaves any is taken back whole. A part of it would look complete.
 */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { attempt } from "../../../../errors.ts";
import { writeLeaf } from "../../../../git/checkout/checkout-write.ts";
import { readSparseIndex } from "../../../../git/index/index-file.ts";
import { listPaths } from "../../../../git/paths/path-quote.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import { noteUnignored, readUnignored } from "../../../../git/worktree/unignored.ts";
import { fileComparison, unstagedChanges } from "../../../../git/worktree/status.ts";
import { openWorkTree } from "../../../../git/worktree/work-tree.ts";
import { pathText } from "../../../../merge/state.ts";
import { quietly } from "../../../../platform/quietly.ts";
import { ignoredPaths, trackedPaths } from "../../../checks/checkouts/ignored-paths.ts";
import { pathMatcher } from "../../../settings/path-patterns.ts";

/** A job's clone, or a user's worktree whose HEAD the branch has or lacks. */
export type WorktreeKind = "job" | "on-branch" | "ahead";

type Warn = (text: string) => void;

const UNDONE = "agentq-undone";

const indexOf = ({ gitDir, objects }: Repository) =>
  readSparseIndex(join(gitDir, "index"), objects.format);

/**
 * Lists the untracked paths, ignored or not, and apart from them the folders that it has entered.
 * An ignored folder, a cache or a nested repository is not entered.
 */
export function untrackedIn(
  clone: Repository,
  cache: readonly string[],
): { paths: string[]; folders: string[] } {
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
  return { paths: found, folders };
}

const ruleFor = (path: string): string =>
  `/${path.replace(/[\\*?[ ]/g, "\\$&").replace(/[\r\n]/g, "?")}\n`;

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

/** Makes git ignore those of the paths that it does not ignore yet. */
export function excludeFromCommits(clone: Repository, paths: readonly string[], warn: Warn): void {
  const files = openWorkTree(clone.workTree!);
  const exposed = exposedAmong(clone, paths);
  if (exposed.length === 0) return;
  const file = join(clone.commonDir, "info", "exclude");
  const rules = exposed.map(ruleFor);
  const isWritten = quietly(() => {
    fs.mkdirSync(dirname(file), { recursive: true });
    fs.appendFileSync(file, `\n${rules.join("")}`, "latin1");
    // An exception in a .gitignore overrides that file.
    noteUnignored(clone.gitDir, exposedAmong(clone, exposed).flatMap(filesBelow), files);
  });
  warn(
    isWritten
      ? `no .gitignore covers ${listPaths(exposed)}, so it is now listed in ${file}`
      : `no .gitignore covers ${listPaths(exposed)}, and ${file} is read-only. Do not commit it`,
  );

  function filesBelow(path: string): string[] {
    if (!files.isDirectory(path)) return [path];
    return files.list(path).flatMap(({ name }) => filesBelow(`${path}/${name}`));
  }
}

/** Whether an untracked path is a file that a commit would take. */
function plainFileTest(clone: Repository, cache: readonly string[]): (path: string) => boolean {
  const files = openWorkTree(clone.workTree!);
  const [isIgnored, isCache] = [ignoredPaths(clone, files.root), pathMatcher(cache)];
  return (path) => !files.isDirectory(path) && !isCache(path) && !isIgnored(pathText(path));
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
  editedIn(clone).length > 0 || untrackedIn(clone, cache).paths.some(plainFileTest(clone, cache));

/**
 * Call this before an install, and its result afterwards, whether it has passed or not.
 * @param locks the lock files that it may create
 * @returns a function that returns the new untracked paths, or null if it has taken the install back
 */
export function watchByProducts(
  clone: Repository,
  { cache, locks, worktree }: {
    readonly cache: readonly string[];
    readonly locks: readonly string[];
    readonly worktree: WorktreeKind;
  },
  warn: Warn,
): () => string[] | null {
  const top = clone.workTree!;
  const contentOf = (path: string) => attempt(() => openWorkTree(top).readFile(path)) ?? null;
  const earlier = untrackedIn(clone, cache);
  const before = new Set([...earlier.paths, ...earlier.folders]);
  const newFiles = earlier.paths.filter(plainFileTest(clone, cache));
  const conflicted = indexOf(clone).entries.filter(({ stage }) => stage > 0).map(({ path }) =>
    path
  );
  const edits = new Map([...editedIn(clone), ...conflicted].map((path) => [path, contentOf(path)]));

  function undoEdits(): void {
    const index = indexOf(clone);
    const { files, objects, settings, attributes } = fileComparison(clone, top, index);
    const isChanged = (path: string): boolean => {
      const [old, now] = [edits.get(path), contentOf(path)];
      // A file with a filter, as of Git LFS, cannot be written from the index.
      if (old === undefined) return typeof attributes.of(path).get("filter") !== "string";
      return old !== null && (now === null || !old.equals(now));
    };
    const changed = [...new Set([...editedIn(clone), ...edits.keys()])].filter(isChanged);
    if (changed.length === 0) return;
    const undone = openWorkTree(clone.gitDir);
    for (const path of changed) {
      const [old, now] = [edits.get(path), contentOf(path)];
      const isExecutable = ((files.glance(path)?.mode ?? 0) & 0o100) !== 0;
      // Its user may have saved the file during the install, so no version is lost.
      const isSaved = now === null || quietly(() => {
        if (undone.glance(`${UNDONE}/${path}`) !== null) undone.remove(`${UNDONE}/${path}`);
        undone.createFile(`${UNDONE}/${path}`, now, false);
      });
      if (!isSaved) {
        return warn(`the install has changed ${listPaths(changed)}. Do not commit that`);
      }
      if (files.glance(path) !== null) files.remove(path);
      if (old) files.createFile(path, old, isExecutable);
      else {writeLeaf(
          files,
          objects,
          settings,
          attributes,
          index.entries.find((one) => one.path === path)!,
        );}
    }
    warn(
      `undid the install's changes of ${listPaths(changed)}. Its versions are in ${
        join(clone.gitDir, UNDONE)
      }`,
    );
  }

  return () => {
    undoEdits();
    const files = openWorkTree(top);
    const { paths, folders } = untrackedIn(clone, cache);
    const isNew = (path: string): boolean => !before.has(path);
    const newLocks = exposedAmong(
      clone,
      paths.filter((path) => isNew(path) && locks.includes(path)),
    );
    newLocks.forEach((path) => files.remove(path));
    const added = paths.filter((path) => isNew(path) && !newLocks.includes(path));
    const isCache = pathMatcher(cache);
    const strays = worktree === "job"
      ? exposedAmong(clone, added).filter((path) => !isCache(path, files.isDirectory(path)))
      : added.filter(plainFileTest(clone, cache));
    const created = `the install has created ${listPaths(strays)}, which no .gitignore covers`;
    if (worktree === "job" && strays.length > 0) {
      added.forEach((path) => files.remove(path));
      folders.filter(isNew).reverse().forEach((folder) => files.removeIfEmpty(folder));
      warn(`${created}. That would land with the job, so the install was taken back`);
      return null;
    }
    if (strays.length > 0) {
      const noted = readUnignored(clone.gitDir);
      const isBesideWork = worktree === "ahead" || edits.size > 0 ||
        newFiles.some((path) => !noted.has(path));
      noteUnignored(clone.gitDir, strays, isBesideWork ? undefined : files);
      warn(created);
    }
    const visible = new Set(strays);
    excludeFromCommits(clone, added.filter((path) => !visible.has(path)), warn);
    return added;
  };
}
