/**
 * Step 4: decides what becomes of each file. The table holds with the sides swapped too.
 *
 * | Base | One side          | The other side    | Result                                         |
 * |------|-------------------|-------------------|------------------------------------------------|
 * | none | added             | none              | The added file                                 |
 * | file | deleted           | deleted           | Nothing                                        |
 * | file | deleted           | unchanged         | Nothing                                        |
 * | file | deleted           | changed           | The changed file, and `modify/delete`          |
 * | file | deleted           | renamed           | The renamed file, and `rename/delete`          |
 * | file | kept or renamed   | kept              | The merged versions, at the first side's path  |
 * | file | renamed           | renamed alike     | The merged versions, at the new path           |
 * | file | renamed           | renamed otherwise | The merged versions twice, and `rename/rename` |
 *
 * Two files that end up at one path, one from each side, are then merged without a base.
 */
import { Buffer } from "node:buffer";
import { groupBy } from "../../platform/group-by.ts";
import {
  exists,
  type File,
  isRegular,
  isSubmodule,
  NOTHING,
  sameKind,
  sameVersion,
  type Version,
} from "../entry.ts";
import type { Steps } from "../steps.ts";
import type { PairedVersions } from "../types.ts";
import * as messages from "./messages.ts";
import {
  mapThree,
  type MergeJob,
  mergeValues,
  opposite,
  type Outcome,
  type Problem,
  type Side,
  SIDES,
  type Three,
} from "./model.ts";
import type { TrackedFile } from "./tracked-files.ts";
import { markerPadding, mergeVersions, type VersionRequest } from "./versions.ts";

export interface Decisions {
  readonly outcomes: Outcome[];
  /** See `MergeResult.paired`. */
  readonly paired: Map<string, PairedVersions>;
}

const NO_INPUTS: Three<Version> = { base: NOTHING, ours: NOTHING, theirs: NOTHING };

const versionOf = (file: File | null): Version =>
  file ? { mode: file.mode, oid: file.oid } : NOTHING;

export function* decideFiles(job: MergeJob, files: readonly TrackedFile[]): Steps<Decisions> {
  const owners = groupBy(
    files.flatMap(({ ours, theirs }) => [...new Set([ours?.path, theirs?.path])]),
    (path) => path,
  );
  const isShared = (path: string): boolean => owners.get(path)!.length > 1;

  const claims: Outcome[] = [];
  const paired = new Map<string, PairedVersions>();
  for (const file of files) {
    const outcomes = yield* decideFile(job, file, isShared);
    for (const outcome of outcomes) {
      const earlier = file.problems.get(outcome.path);
      claims.push(earlier ? { ...outcome, problems: [earlier, ...outcome.problems] } : outcome);
    }
    if (file.base === null) continue;
    const newPaths = outcomes.map(({ path }) => path).filter((path) => path !== file.base!.path);
    for (const path of newPaths) {
      const twin = newPaths.find((other) => other !== path);
      paired.set(path, { ...mapThree(file, versionOf), ...twin !== undefined && { twin } });
    }
  }

  const outcomes = claims.filter(({ isDisplaced }) => isDisplaced);
  const staying = claims.filter(({ isDisplaced }) => !isDisplaced);
  for (const [path, rivals] of groupBy(staying, ({ path }) => path)) {
    const present = rivals.filter(({ version }) => exists(version));
    if (present.length < 2) outcomes.push(present[0] ?? rivals[0]!);
    else {
      paired.delete(path);
      outcomes.push(...yield* mergeRivals(job, present[0]!, present[1]!));
    }
  }
  return { outcomes, paired };
}

/** @param isShared whether another file also wants a path */
function* decideFile(
  job: MergeJob,
  file: TrackedFile,
  isShared: (path: string) => boolean,
): Steps<Outcome[]> {
  const { base, ours, theirs } = file;
  const inputs = mapThree(file, versionOf);
  if (base && ours && theirs) {
    const origins = { base: base.path, ours: ours.path, theirs: theirs.path };
    const path = mergeValues(origins);
    if (path === undefined) return yield* renamedTwice(job, { base, ours, theirs });
    const side = path === ours.path ? "ours" : "theirs";
    return yield* mergeAt(job, side, {
      path,
      versions: inputs,
      origins,
      markerPadding: markerPadding(job, isShared(path)),
    });
  }

  const side = ours ? "ours" : "theirs";
  const kept = file[side];
  if (kept === null) return [];
  const { path } = kept;
  const outcome = { path, side, inputs, version: inputs[side] } as const;
  if (base === null) return [{ ...outcome, problems: [] }];
  if (path === base.path && isUnchanged(job, base, kept)) return [];
  const problem = path === base.path
    ? messages.changedAndDeleted(job, side, path)
    : messages.renamedAndDeleted(job, side, base.path, path);
  return [{ ...outcome, ...job.depth > 0 && { version: inputs.base }, problems: [problem] }];
}

/** With `merge.renormalize`, a change of line endings or encoding alone is none. */
function isUnchanged({ db, options: { renormalize } }: MergeJob, base: File, kept: File): boolean {
  if (sameVersion(base, kept)) return true;
  if (!renormalize || base.mode !== kept.mode || isSubmodule(base.mode)) return false;
  const normalized = ({ oid, path }: File): Uint8Array => renormalize(path, db.read(oid).data);
  return Buffer.compare(normalized(base), normalized(kept)) === 0;
}

/** Merges the versions of both sides at one path. Two kinds of file cannot be merged, so both stay. */
function* mergeAt(job: MergeJob, side: Side, request: VersionRequest): Steps<Outcome[]> {
  const { path, versions: inputs } = request;
  for (const one of SIDES) {
    if (!sameVersion(inputs.base, inputs[opposite(one)])) continue;
    return [{ path, side, inputs, version: inputs[one], problems: [] }];
  }
  if (sameKind(inputs.ours, inputs.theirs)) {
    return [{ path, side, inputs, ...yield* mergeVersions(job, request) }];
  }

  const problems = [messages.differentKinds(job, path, inputs)];
  if (job.depth > 0) return [{ path, side, inputs, version: inputs.base, problems }];
  return SIDES.map((side) => {
    const version = inputs[side];
    const base = sameKind(inputs.base, version) ? inputs.base : NOTHING;
    // A link or submodule keeps its path against a regular file, which works under any name.
    const isDisplaced = !isRegular(inputs[opposite(side)].mode);
    const own = { ...NO_INPUTS, base, [side]: version };
    return { path, side, version, inputs: own, problems, isDisplaced };
  });
}

/** Both new paths get both sides' edits, so that either can be kept. The old path only gets a stage. */
function* renamedTwice(job: MergeJob, files: Three<File>): Steps<Outcome[]> {
  const { path } = files.base;
  const versions = mapThree(files, versionOf);
  const origins = mapThree(files, (file) => file.path);
  const merged = yield* mergeVersions(job, {
    path,
    versions,
    origins,
    markerPadding: markerPadding(job, true),
  });
  const problems = [messages.renamedTwice(job, path, files)];
  // If no markers can show a conflict, each side's version stays at its own path.
  const isCombined = merged.problems.length === 0 || merged.regions !== undefined;
  const inputs = { ...NO_INPUTS, base: versions.base };
  return [
    { path, side: "ours", version: NOTHING, inputs, problems },
    ...SIDES.map((side): Outcome => {
      const version = isCombined ? merged.version : versions[side];
      const inputs = { ...NO_INPUTS, [side]: version };
      return { path: origins[side], side, version, inputs, problems, regions: merged.regions };
    }),
  ];
}

/** The conflicts of a file's content, as opposed to those of its path. */
const isAboutContent = ({ type }: Problem): boolean =>
  type === "content" || type === "binary" || type === "submodule";

/** Merges two different files that want the same path. Their own conflicts remain. */
function* mergeRivals(job: MergeJob, first: Outcome, second: Outcome): Steps<Outcome[]> {
  const { path } = first;
  const [ours, theirs] = first.side === "ours" ? [first, second] : [second, first];
  const earlier = [ours, theirs].flatMap(({ side, problems }) =>
    problems.map((problem) =>
      isAboutContent(problem) ? messages.renamedOntoAnother(job, side, path) : problem
    )
  );
  const versions = { base: NOTHING, ours: ours.version, theirs: theirs.version };
  const outcomes = yield* mergeAt(job, "ours", {
    path,
    versions,
    markerPadding: markerPadding(job, false),
  });
  return outcomes.map(({ problems, ...outcome }) => ({
    ...outcome,
    problems: outcome.isDisplaced ? [...problems, ...earlier] : [...earlier, ...problems],
  }));
}
