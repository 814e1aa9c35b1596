/** Finds what stays out of every commit although the change refers to it. Paths are byte strings. */
import { join, posix } from "node:path";
import { spell } from "../../../../advice/spell.ts";
import { readIndex, readSparseIndex } from "../../../../git/index/index-file.ts";
import { treeOf } from "../../../../git/objects/commit.ts";
import { isGitlinkMode } from "../../../../git/objects/tree.ts";
import { quotePath, shellPath } from "../../../../git/paths/path-quote.ts";
import { pathFromBytes } from "../../../../git/paths/quote.ts";
import { openRepository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { ignoreSetting } from "../../../../git/worktree/submodules.ts";
import { nestedHead, untrackedPaths } from "../../../../git/worktree/untracked.ts";
import { openWorkTree, parentOf } from "../../../../git/worktree/work-tree.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";
import type { Notice } from "../../../clone/enqueue/unlanded-secrets.ts";
import { readText } from "../../../clone/guard/findings.ts";
import { findingId } from "../../../clone/guard/suspects.ts";
import { contentOf, readOutputRecords } from "../../../clone/working-copy/output-records.ts";
import { searchUntracked } from "../prepare/advice.ts";
import type { Submission } from "./types.ts";

/** A saved output counts if the change names it, or if its folder tracks files of its type, as one of expected results does. */
export function neededOutputs(submission: Submission): Notice[] {
  const { clone, objects, request } = submission;
  if (clone.workTree === null) return [];
  const [files, trees] = [openWorkTree(clone.workTree), treePaths(objects)];
  const root = treeOf(objects, request.candidate);
  function hasSiblings(path: string): boolean {
    const [folder, type] = [parentOf(path), posix.extname(path)];
    if (folder === "" || type === "") return false;
    const { mode, oid } = trees.at(root, folder);
    return mode !== 0 && [...trees.entries(oid).keys()].some((name) => name.endsWith(type));
  }
  // A name such as "log" is also an ordinary word.
  const nameOf = (path: string): string => posix.extname(path) ? posix.basename(path) : `./${path}`;
  const needed = [...readOutputRecords(clone.gitDir)].filter(([path, record]) =>
    !record.mayGrow && trees.at(root, path).mode === 0 &&
    contentOf(files, path, record) === "log" &&
    (hasSiblings(path) || newlyNames(submission, [nameOf(path)]))
  ).map(([path]) => path);
  if (needed.length === 0) return [];
  const untracked = new Set(searchUntracked(clone).untracked);
  return needed.filter((path) => untracked.has(path)).map((path) => ({
    id: findingId("omission", path, null),
    path,
    problem: `${quotePath(path)} is left out as agentq's own output, but the change may need it`,
    remedy: `If it is part of your change, run git add -- ${
      shellPath(posix.relative(process.cwd(), join(clone.workTree!, path)))
    } and ${spell("submit", { message: "MSG" })}`,
    condition: "the change works without it",
  }));
}

/** The project's ignore rules hide build output in a submodule, and so may hide a new folder of source. */
export function neededInSubmodules(submission: Submission): Notice[] {
  const { clone } = submission;
  const files = clone.workTree === null ? null : openWorkTree(clone.workTree);
  if (!files?.glance(".gitmodules")) return [];
  const { entries } = readSparseIndex(join(clone.gitDir, "index"), clone.objects.format);
  return entries.filter(({ mode, path }) =>
    isGitlinkMode(mode) && newlyNames(submission, [posix.basename(path)]) &&
    nestedHead(files, path) !== null && ignoreSetting(clone, files, path) === "none"
  ).flatMap(({ path: submodule }) =>
    newFoldersIn(join(files.root, pathFromBytes(submodule))).filter((folder) => {
      const name = `${posix.basename(submodule)}/${folder}`;
      return newlyNames(submission, [name, name.replaceAll("/", ".")]);
    }).map((folder) => {
      const path = `${submodule}/${folder}`;
      return {
        id: findingId("omission", path, null),
        path,
        problem: `the change names ${quotePath(path)}, which is untracked in its submodule`,
        remedy: `If it is source, commit and push it inside ${quotePath(submodule)} with git. ` +
          `Then run ${spell("submit", { message: "MSG" })}`,
        condition: "a build makes that folder",
      };
    })
  );
}

/** The outermost folders that have only untracked files. */
function newFoldersIn(directory: string): string[] {
  const repository = openRepository(directory);
  try {
    const { entries } = readIndex(join(repository.gitDir, "index"), repository.objects);
    const foldersOf = (path: string): string[] =>
      [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index));
    const tracked = new Set(entries.flatMap(({ path }) => foldersOf(path)));
    const folders = untrackedPaths(repository, openWorkTree(directory), entries)
      .flatMap((path) => foldersOf(path).find((folder) => !tracked.has(folder)) ?? []);
    return [...new Set(folders)];
  } finally {
    repository.close();
  }
}

/** Whether a changed file has one of the names more often than before. */
function newlyNames({ objects, files }: Submission, names: readonly string[]): boolean {
  const escaped = names.map((name) => pathFromBytes(name).replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
  const pattern = new RegExp(`(?<![\\w-])(?:${escaped.join("|")})(?![\\w-])`, "g");
  const countIn = (blob: Oid | null): number =>
    blob === null ? 0 : readText(objects, blob)?.text.match(pattern)?.length ?? 0;
  return files.some(({ before, after }) => countIn(after) > countIn(before));
}
