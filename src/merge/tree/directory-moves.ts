/**
 * Step 3: if one side moved a directory, the files that the other side added to it move along.
 *
 * A directory has moved if the side no longer has it. It went where most of its renamed files went.
 * That is a guess, so by default each file that follows it is a conflict for a person to confirm.
 */
import { groupBy } from "../../platform/group-by.ts";
import { ancestorsOf, baseName, directoryOf, exists, type File, isDirectory } from "../entry.ts";
import type { Changes } from "./changes.ts";
import * as messages from "./messages.ts";
import { type BySide, type MergeJob, opposite, type Side, SIDES } from "./model.ts";
import type { Renames } from "./renames.ts";
import { directoriesInQuestion, type TrackedFile } from "./tracked-files.ts";

/** A message that belongs to no conflicted file. */
export interface Remark {
  readonly path: string;
  readonly message: string;
  readonly isConflict: boolean;
}

/** For each old directory, how many of its files went to each new directory. */
export type Votes = Map<string, Map<string, number>>;

/** Counts a rename. `a/x/f` to `b/x/f` speaks for `a/x` to `b/x`, and also for `a` to `b`. */
export function addVote(votes: Votes, oldPath: string, newPath: string): void {
  let [from, to] = [directoryOf(oldPath), directoryOf(newPath)];
  while (from !== "") {
    const counts = votes.get(from) ?? new Map<string, number>();
    votes.set(from, counts.set(to, (counts.get(to) ?? 0) + 1));
    if (baseName(from) !== baseName(to)) return;
    [from, to] = [directoryOf(from), directoryOf(to)];
  }
}

/** The directories with the most votes. */
export function winners(counts: ReadonlyMap<string, number> = new Map()): string[] {
  let most = 0;
  for (const count of counts.values()) most = Math.max(most, count);
  return [...counts.keys()].filter((directory) => counts.get(directory) === most).sort();
}

/** The path that a file has after the directory `from` above it has moved to `to`. */
export function movedPath(path: string, from: string, to: string): string {
  const rest = path.slice(from.length + 1);
  return to === "" ? rest : `${to}/${rest}`;
}

/** Changes the paths in `files` of those that follow a directory. */
export function followDirectoryMoves(
  job: MergeJob,
  changes: Changes,
  renames: BySide<Renames>,
  files: readonly TrackedFile[],
): Remark[] {
  const remarks: Remark[] = [];
  const moves = { ours: new Map<string, string>(), theirs: new Map<string, string>() };
  for (const side of SIDES) {
    const inQuestion = directoriesInQuestion(job, changes, side);
    if (inQuestion.size === 0) continue;
    const votes: Votes = new Map();
    for (const [from, to] of renames[side].newPaths) addVote(votes, from, to);
    for (const directory of changes.removedDirectories[side]) {
      const isConcerned = [directory, ...ancestorsOf(directory)].some((one) => inQuestion.has(one));
      const targets = isConcerned ? winners(votes.get(directory)) : [];
      if (targets.length === 1) moves[side].set(directory, targets[0]!);
      else if (targets.length > 1 && inQuestion.has(directory)) {
        const message = messages.directorySplit(job, side, directory, targets);
        remarks.push({ path: directory, message, isConflict: true });
      }
    }
  }
  for (const side of SIDES) {
    const requests = requestedMoves(files, side, moves);
    for (const [target, rivals] of groupBy(requests, (request) => request.target)) {
      for (const { tracked, file } of rivals) {
        if (rivals.length > 1 || isBlocked(job, side, tracked, target)) {
          tracked.problems.set(file.path, messages.moveBlocked(job, side, file.path, target));
          continue;
        }
        tracked[side] = { ...file, path: target };
        const problem = messages.movedAlong(job, side, file.path, target);
        if (job.options.directoryRenames !== true) tracked.problems.set(target, problem);
        else remarks.push({ path: target, message: problem.message, isConflict: false });
      }
    }
  }
  return remarks;
}

interface MoveRequest {
  readonly tracked: TrackedFile;
  readonly file: File;
  readonly target: string;
}

/** The files to which `side` gave a new path in a directory that the other side moved. */
function requestedMoves(
  files: readonly TrackedFile[],
  side: Side,
  moves: BySide<ReadonlyMap<string, string>>,
): MoveRequest[] {
  const otherMoves = moves[opposite(side)];
  if (otherMoves.size === 0) return [];
  return files.flatMap((tracked) => {
    const file = tracked[side];
    if (file === null || file.path === tracked.base?.path) return [];
    const from = [...ancestorsOf(file.path)].find((above) => otherMoves.has(above));
    if (from === undefined) return [];
    const to = otherMoves.get(from)!;
    // This side gave up the new directory, so its file does not belong there.
    if (moves[side].has(to)) return [];
    return [{ tracked, file, target: movedPath(file.path, from, to) }];
  });
}

/** Whether `target` is taken on the file's own side, was another file's path, or lies below a file. */
function isBlocked(
  { trees, roots }: MergeJob,
  side: Side,
  tracked: TrackedFile,
  target: string,
): boolean {
  const hasFile = (tree: "base" | Side, path: string): boolean => {
    const version = trees.at(roots[tree], path);
    return exists(version) && !isDirectory(version.mode);
  };
  return exists(trees.at(roots[side], target)) ||
    hasFile("base", target) && target !== tracked.base?.path ||
    [...ancestorsOf(target)].some((above) => hasFile("ours", above) || hasFile("theirs", above));
}
