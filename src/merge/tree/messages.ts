/** The sentences in which a tree merge explains its conflicts. */
import { type File, isLink, isSubmodule, type Version } from "../entry.ts";
import { pathText } from "../state.ts";
import { type BySide, type MergeJob, opposite, type Problem, type Side } from "./model.ts";

type Labelled = Pick<MergeJob, "labels">;

const label = ({ labels }: Labelled, side: Side): string => pathText(labels[side]);

const both = (job: Labelled): string => `${label(job, "ours")} and ${label(job, "theirs")}`;

const directoryText = (path: string): string =>
  path === "" ? "the top level" : `${pathText(path)}/`;

function kindOf({ mode }: Version): string {
  return isLink(mode) ? "a symbolic link" : isSubmodule(mode) ? "a submodule" : "a regular file";
}

export const changedByBoth = (job: Labelled, path: string): Problem => ({
  type: "content",
  message: `${both(job)} changed ${pathText(path)} in ways that conflict.`,
});

export function withReason({ type, message }: Problem, reason: string): Problem {
  return { type, message: `${message.slice(0, -1)}: ${reason}.`, reason };
}

export const addedByBoth = (job: Labelled, path: string): Problem => ({
  type: "add/add",
  message: `${both(job)} added different versions of ${pathText(path)}.`,
});

export const notMergeable = (job: Labelled, path: string): Problem => ({
  type: "binary",
  message: `${both(job)} have different versions of ${pathText(path)}, which is not merged by ` +
    `lines. The result has the version of ${label(job, "ours")}.`,
});

export const submoduleDiverged = (job: Labelled, path: string): Problem => ({
  type: "submodule",
  message: `${both(job)} set the submodule ${pathText(path)} to different commits. ` +
    "Choose a commit that contains both.",
});

export const changedAndDeleted = (job: Labelled, keeper: Side, path: string): Problem => ({
  type: "modify/delete",
  message: `${label(job, keeper)} changed ${pathText(path)}, but ` +
    `${label(job, opposite(keeper))} deleted it. The result has the changed file.`,
});

export const renamedAndDeleted = (
  job: Labelled,
  keeper: Side,
  from: string,
  to: string,
): Problem => ({
  type: "rename/delete",
  message: `${label(job, keeper)} renamed ${pathText(from)} to ${pathText(to)}, but ` +
    `${label(job, opposite(keeper))} deleted it. The result has the renamed file.`,
});

export const renamedTwice = (job: Labelled, from: string, to: BySide<File>): Problem => ({
  type: "rename/rename",
  message: `${label(job, "ours")} renamed ${pathText(from)} to ${pathText(to.ours.path)}, but ` +
    `${label(job, "theirs")} renamed it to ${pathText(to.theirs.path)}. The result has both.`,
});

export const renamedOntoAnother = (job: Labelled, side: Side, path: string): Problem => ({
  type: "rename/add",
  message: `${label(job, side)} renamed a file with conflicts to ${pathText(path)}, where ` +
    `${label(job, opposite(side))} has another file. Conflict markers may be nested.`,
});

export const differentKinds = (job: Labelled, path: string, sides: BySide<Version>): Problem => ({
  type: "distinct modes",
  message: `${pathText(path)} is ${kindOf(sides.ours)} in ${label(job, "ours")}, but ` +
    `${kindOf(sides.theirs)} in ${label(job, "theirs")}. The result has both, under two names.`,
});

export const directoryInTheWay = (
  job: Labelled,
  side: Side,
  path: string,
  to: string,
): Problem => ({
  type: "file/directory",
  message: `${label(job, side)} has a file at ${pathText(path)}, where the result has a ` +
    `directory. The file is now ${pathText(to)}.`,
});

export const movedAlong = (job: Labelled, side: Side, path: string, to: string): Problem => ({
  type: "directory rename",
  message: `${label(job, side)} put ${pathText(path)} in a directory that ` +
    `${label(job, opposite(side))} moved. The result has it at ${pathText(to)}.`,
});

export const moveBlocked = (job: Labelled, side: Side, path: string, to: string): Problem => ({
  type: "directory rename",
  message: `${label(job, side)} put ${pathText(path)} in a directory that ` +
    `${label(job, opposite(side))} moved. It stays there, because ${pathText(to)} is not free.`,
});

export const directorySplit = (job: Labelled, side: Side, from: string, to: string[]): string =>
  `${label(job, opposite(side))} added files to ${directoryText(from)}, which ` +
  `${label(job, side)} split evenly between ${to.map(directoryText).join(" and ")}. ` +
  "Move the new files to where they belong.";

export const renameLimitReached = (needed: number): string =>
  "There are too many possible renames, so only identical content and equal file names were " +
  `matched. Set merge.renameLimit=${needed} to compare them all.`;
