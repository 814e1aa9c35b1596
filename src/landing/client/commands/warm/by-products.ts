/**
 * Keeps what an install writes into a worktree out of its commits.
 *
 *   a changed file, tracked or a job's   is restored, and the changed version goes into the git directory
 *   a new lock file                      is removed, because its user may want to commit one later
 *   a cache or a large new folder        is listed in `info/exclude`
 *   another new file that is not ignored stays out while it is unchanged, and then stops a commit
 *
 * Beside work, such a file may have been generated from it, so it stops a commit at once. In a job's clone it is
 * removed beside work, and is otherwise excluded until it changes, because the agent did not ask for the install.
 */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { attempt } from "../../../../errors.ts";
import { writeLeaf } from "../../../../git/checkout/checkout-write.ts";
import { readSparseIndex } from "../../../../git/index/index-file.ts";
import { listPaths } from "../../../../git/paths/path-quote.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import {
  changedSinceUnignored,
  noteUnignored,
  readUnignored,
} from "../../../../git/worktree/unignored.ts";
import { fileComparison, unstagedChanges } from "../../../../git/worktree/status.ts";
import { openWorkTree, parentOf, withFolders } from "../../../../git/worktree/work-tree.ts";
import { pathText } from "../../../../merge/state.ts";
import { writingTo } from "../../../../platform/fs/durable.ts";
import { quietly } from "../../../../platform/quietly.ts";
import { ignoredPaths, trackedPaths } from "../../../checks/checkouts/ignored-paths.ts";
import { pathMatcher } from "../../../settings/path-patterns.ts";

type Warn = (text: string) => void;

/** A new folder with more files than this gets one rule. In a smaller one, the user's later files must still count. */
const MAX_RULES = 100;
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

const excludeFileOf = ({ commonDir }: Repository): string => join(commonDir, "info", "exclude");

const ruleFor = (path: string): string =>
  `/${path.replace(/[\\*?[ ]/g, "\\$&").replace(/[\r\n]/g, "?")}\n`;

/** Stops excluding the files that an install has left in a job's clone and that have changed, so a commit asks. @throws `io-error` */
export function releaseChangedByProducts(clone: Repository): void {
  const file = excludeFileOf(clone);
  const rules = (attempt(() => fs.readFileSync(file, "latin1")) ?? "").split(/(?<=\n)/);
  const excluded = [...readUnignored(clone.gitDir)].filter((path) => rules.includes(ruleFor(path)));
  const changed = changedSinceUnignored(clone.gitDir, openWorkTree(clone.workTree!), excluded);
  if (changed.length === 0) return;
  const lifted = new Set(changed.map(ruleFor));
  const text = rules.filter((rule) => !lifted.has(rule)).join("");
  writingTo(file, () => fs.writeFileSync(file, text, "latin1"));
}

/** Makes git ignore those of the paths that it does not ignore yet. */
export function excludeFromCommits(clone: Repository, paths: readonly string[], warn: Warn): void {
  const files = openWorkTree(clone.workTree!);
  function exposedAmong(all: readonly string[]): string[] {
    if (all.length === 0) return [];
    const isIgnored = ignoredPaths(clone, files.root);
    // A folder may ignore its own content, as `.venv` does.
    return all.filter((path) =>
      !isIgnored(pathText(files.isDirectory(path) ? `${path}/.gitignore` : path))
    );
  }
  const exposed = exposedAmong(paths);
  if (exposed.length === 0) return;
  const file = excludeFileOf(clone);
  const rules = exposed.map(ruleFor);
  const isWritten = quietly(() => {
    fs.mkdirSync(dirname(file), { recursive: true });
    fs.appendFileSync(file, `\n${rules.join("")}`, "latin1");
    // An exception in a .gitignore overrides that file.
    noteUnignored(clone.gitDir, exposedAmong(exposed).flatMap(filesBelow), files);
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

/** The tracked files that differ from the index. */
const editedIn = (clone: Repository): string[] =>
  [...unstagedChanges(clone, clone.workTree!, indexOf(clone))]
    .filter(({ kind }) => kind !== "filtered").map(({ path }) => path);

/**
 * Call this before an install, and its result afterwards, whether it has passed or not.
 * @param locks the lock files that it may create
 * @param hasWork whether the caller knows of work that the branch lacks
 * @returns a function that returns the new untracked paths
 */
export function watchByProducts(
  clone: Repository,
  { cache, locks, hasWork, isJob }: {
    readonly cache: readonly string[];
    readonly locks: readonly string[];
    readonly hasWork: boolean;
    readonly isJob: boolean;
  },
  warn: Warn,
): () => string[] {
  const top = clone.workTree!;
  const contentOf = (path: string) => attempt(() => openWorkTree(top).readFile(path)) ?? null;
  const before = new Set(untrackedIn(clone, cache));
  const newFiles = [...before].filter(plainFileTest(clone, cache));
  // In a job's clone, those are all the agent's.
  const own = [...editedIn(clone), ...isJob ? newFiles : []];
  const edits = new Map(own.map((path) => [path, contentOf(path)]));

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
    const [files, isIgnored] = [openWorkTree(top), ignoredPaths(clone, top)];
    const added = untrackedIn(clone, cache).filter((path) => !before.has(path));
    const newLocks = added.filter((path) => locks.includes(path) && !isIgnored(pathText(path)));
    newLocks.forEach((path) => files.remove(path));
    const others = added.filter((path) => !newLocks.includes(path));
    const paths = byFolder(others, [...before, ...trackedPaths(clone)]);
    const plain = paths.filter(plainFileTest(clone, cache));
    const isBesideWork = hasWork || edits.size + newFiles.length > 0;
    if (isJob && isBesideWork) plain.forEach((path) => files.remove(path));
    else noteUnignored(clone.gitDir, plain, isBesideWork ? undefined : files);
    if (!isJob && plain.length > 0) {
      warn(`the install has created ${listPaths(plain)}, which no .gitignore covers`);
    }
    const isHidden = (path: string): boolean => isJob && !isBesideWork || !plain.includes(path);
    excludeFromCommits(clone, paths.filter(isHidden), warn);
    return others;
  };
}

/** Replaces the files of each large new folder with that folder. */
function byFolder(added: readonly string[], earlier: readonly string[]): string[] {
  const known = new Set(["", ...withFolders(earlier.map((path) => ({ path })))]);
  const outermost = (path: string): string =>
    known.has(parentOf(path)) ? path : outermost(parentOf(path));
  const groups = new Map<string, string[]>();
  for (const path of added) {
    const folder = outermost(path);
    if (!groups.has(folder)) groups.set(folder, []);
    groups.get(folder)!.push(path);
  }
  return [...groups].flatMap(([folder, paths]) => paths.length > MAX_RULES ? [folder] : paths);
}
