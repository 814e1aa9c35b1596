/** Follows each changed file from the base to both sides, through renames. */
import {
  ancestorsOf,
  directoryOf,
  exists,
  type File,
  NOTHING,
  sameKind,
  type Version,
} from "../entry.ts";
import { namingMissing } from "../missing.ts";
import type { Steps } from "../steps.ts";
import { added, changed, type Changes, removed } from "./changes.ts";
import { type BySide, type MergeJob, opposite, type Problem, type Side, SIDES } from "./model.ts";
import { pairRenames, type Renames } from "./renames.ts";

/** One file in the three trees. It is null in a tree that lacks it. An added file has one side only. */
export interface TrackedFile {
  readonly base: File | null;
  ours: File | null;
  theirs: File | null;
  /** The conflicts that arose while its path was chosen, by that path. */
  readonly problems: Map<string, Problem>;
}

/** The directories that `side` removed and to which the other side added a file. They may have moved. */
export function directoriesInQuestion(job: MergeJob, changes: Changes, side: Side): Set<string> {
  const directories = new Set<string>();
  // A merged merge base gets no guesses, because nobody would see them.
  if (job.options.directoryRenames === false || job.depth > 0) return directories;
  for (const [path, versions] of changes.files) {
    if (!added(opposite(side), versions)) continue;
    const directory = directoryOf(path);
    if (changes.removedDirectories[side].has(directory)) directories.add(directory);
  }
  return directories;
}

/** Finds the renames of one side, as far as the merge depends on them. */
export function* renamesOf(job: MergeJob, changes: Changes, side: Side): Steps<Renames> {
  if (!changes.renamingSides.has(side)) return { newPaths: new Map(), neededLimit: 0 };
  const deletedFiles: File[] = [];
  const addedFiles: File[] = [];
  for (const [path, versions] of changes.files) {
    if (removed(side, versions)) deletedFiles.push({ ...versions.base, path });
    if (added(side, versions)) addedFiles.push({ ...versions[side], path });
  }
  const inQuestion = directoriesInQuestion(job, changes, side);
  const matters = ({ path }: File): boolean =>
    changed(opposite(side), changes.files.get(path)!) ||
    inQuestion.size > 0 && [...ancestorsOf(path)].some((above) => inQuestion.has(above));
  const limit = job.options.renameLimit;
  try {
    return yield* pairRenames(job.db, { deleted: deletedFiles, added: addedFiles, matters, limit });
  } catch (error) {
    throw namingMissing(job.db, error, () => [...deletedFiles.filter(matters), ...addedFiles]);
  }
}

/** Groups the changed paths into files: one for each file of the base, and one for each addition. */
export function trackFiles({ files }: Changes, renames: BySide<Renames>): TrackedFile[] {
  const at = (tree: "base" | Side, path: string): File | null => {
    const version: Version = files.get(path)?.[tree] ?? NOTHING;
    return exists(version) ? { ...version, path } : null;
  };
  const tracked: TrackedFile[] = [];
  const claimed = { ours: new Set<string>(), theirs: new Set<string>() };
  for (const [path, versions] of files) {
    const base = at("base", path);
    if (base === null) continue;
    const file: TrackedFile = { base, ours: null, theirs: null, problems: new Map() };
    for (const side of SIDES) {
      // If the other side left the file alone, a rename is as good as a deletion and an addition.
      const newPath = changed(opposite(side), versions) ? renames[side].newPaths.get(path) : path;
      file[side] = at(side, newPath ?? path);
    }

    for (const side of SIDES) {
      const [moved, stayed] = [file[side], file[opposite(side)]];
      if (!moved || moved.path === path || stayed?.path !== path) continue;
      const namesake = at(opposite(side), moved.path);
      if (namesake?.oid === moved.oid || namesake?.oid === base.oid) {
        // Both sides put the file at the new path, so what one left at the old path is no edit of it.
        file[side] = null;
      } else if (!sameKind(stayed, base)) {
        // A link that took the place of a file is no edit of it either.
        file[opposite(side)] = null;
      }
    }
    tracked.push(file);
    for (const side of SIDES) if (file[side]) claimed[side].add(file[side].path);
  }
  for (const path of files.keys()) {
    for (const side of SIDES) {
      const file = claimed[side].has(path) ? null : at(side, path);
      if (file) {
        tracked.push({ base: null, ours: null, theirs: null, problems: new Map(), [side]: file });
      }
    }
  }
  return tracked;
}
