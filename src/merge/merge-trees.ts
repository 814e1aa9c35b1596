/**
 * Three-way merge of trees. The steps are in tree/:
 *
 * 1. changes.ts lists what each side changed, and skips equal directories.
 * 2. renames.ts pairs deleted with added files, and tracked-files.ts follows each file to both sides.
 * 3. directory-moves.ts moves new files along with a directory that the other side moved.
 * 4. decide.ts decides each file from a table. content.ts merges those that both sides edited.
 * 5. write.ts writes the tree.
 *
 * Both sides' changes are in a clean result. When in doubt, the merge reports a conflict.
 */
import type { ObjectDatabase, Oid } from "../git/types.ts";
import { byteString } from "../platform/fs/path-bytes.ts";
import { exists } from "./entry.ts";
import { withMergedAttributes } from "./merged-attributes.ts";
import { namingBlobsToMerge } from "./missing.ts";
import { atOnce, type Steps } from "./steps.ts";
import { treePaths } from "./tree-paths.ts";
import { listChanges } from "./tree/changes.ts";
import { decideFiles } from "./tree/decide.ts";
import { followDirectoryMoves, type Remark } from "./tree/directory-moves.ts";
import { renameLimitReached } from "./tree/messages.ts";
import type { MergeJob, Outcome } from "./tree/model.ts";
import { byPath } from "./tree/renames.ts";
import { renamesOf, trackFiles } from "./tree/tracked-files.ts";
import { writeMergedTree } from "./tree/write.ts";
import type { ConflictStage, MergeOptions, MergeResult } from "./types.ts";

export type TreeMerge = Omit<MergeResult, "ours" | "theirs" | "bases" | "baseTree">;

/** Merges three trees; labels are byte strings. `depth` counts merges of merge bases. */
export function* mergeThree(
  { db, options }: Pick<MergeJob, "db" | "options">,
  depth: number,
  labels: readonly [base: string, ours: string, theirs: string],
  roots: readonly [base: Oid, ours: Oid, theirs: Oid],
): Steps<TreeMerge> {
  const job = withMergedAttributes(
    {
      db,
      options,
      depth,
      trees: treePaths(db),
      labels: { base: labels[0], ours: labels[1], theirs: labels[2] },
      roots: { base: roots[0], ours: roots[1], theirs: roots[2] },
    } satisfies MergeJob,
  );
  const changes = listChanges(job);
  try {
    const renames = {
      ours: yield* renamesOf(job, changes, "ours"),
      theirs: yield* renamesOf(job, changes, "theirs"),
    };
    const files = trackFiles(changes, renames);
    const remarks = followDirectoryMoves(job, changes, renames, files);
    const { outcomes: decided, paired } = yield* decideFiles(job, files);
    const { tree, outcomes } = writeMergedTree(job, changes, decided);
    const neededLimit = Math.max(renames.ours.neededLimit, renames.theirs.neededLimit);
    return { tree, paired, ...report(outcomes, remarks, neededLimit) };
  } catch (error) {
    throw namingBlobsToMerge(job, changes, error);
  }
}

function report(
  outcomes: readonly Outcome[],
  remarks: readonly Remark[],
  neededLimit: number,
): Omit<TreeMerge, "tree" | "paired"> {
  const unmerged = outcomes.filter(({ problems }) => problems.length > 0);
  const problems = unmerged.flatMap(({ path, problems }) =>
    problems.map(({ message }) => ({ path, message }))
  );
  const messages = new Set([...remarks, ...problems].sort(byPath).map(({ message }) => message));
  if (neededLimit > 0) messages.add(renameLimitReached(neededLimit));
  return {
    clean: unmerged.length === 0 && !remarks.some(({ isConflict }) => isConflict),
    conflicts: unmerged.map(({ path, problems, regions = [] }) => {
      const { type, message, reason } = problems[0]!;
      return { path, type, regions, message, ...reason !== undefined && { reason } };
    }),
    stages: unmerged.flatMap(stagesOf),
    messages: [...messages],
  };
}

function stagesOf({ path, inputs }: Outcome): ConflictStage[] {
  const stages = [[1, inputs.base], [2, inputs.ours], [3, inputs.theirs]] as const;
  return stages.filter(([, version]) => exists(version))
    .map(([stage, { mode, oid }]) => ({ path, stage, mode, oid }));
}

/** Merges the trees `ours` and `theirs` against the tree `base`, without looking at any history. */
export function mergeTrees(
  db: ObjectDatabase,
  base: Oid,
  ours: Oid,
  theirs: Oid,
  options: MergeOptions = {},
): TreeMerge {
  const { labels = { ours: "ours", theirs: "theirs" } } = options;
  const bytes = ["base", byteString(labels.ours), byteString(labels.theirs)] as const;
  return atOnce(mergeThree({ db, options }, 0, bytes, [base, ours, theirs]));
}
