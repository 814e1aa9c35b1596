/** Merges two versions of the same kind: their modes, and their content, link target or commit. */
import { isAgentqError } from "../../errors.ts";
import type { Oid } from "../../git/types.ts";
import { exists, isLink, isSubmodule, NOTHING, sameKind, type Version } from "../entry.ts";
import { commitGraph, isAncestor } from "../graph.ts";
import type { Steps } from "../steps.ts";
import { mergeFileContent } from "./content.ts";
import * as messages from "./messages.ts";
import { mapThree, type MergeJob, mergeValues, type Problem, type Three } from "./model.ts";

/** What the merge of versions needs of a job. */
export type FileJob = Pick<MergeJob, "db" | "options" | "depth" | "labels">;

export interface VersionRequest {
  readonly path: string;
  readonly versions: Three<Version>;
  /** The path of each version. If those of the sides differ, the conflict markers name them. */
  readonly origins?: Three<string>;
  /** By how much the markers are longer than usual. See {@link markerPadding}. */
  readonly markerPadding: number;
}

/** Markers in a merged base stand out at a glance from those of the conflict that quotes it. */
const MERGED_BASE_PADDING = 4;
/** These markers reach the work tree, and the gate of every version recognises them only up to one character longer. */
const SECOND_MERGE_PADDING = 1;

/**
 * Markers that can end up inside another conflict get a length of their own.
 * @param mayNest whether the result may be merged with another file next
 */
export function markerPadding({ depth }: FileJob, mayNest: boolean): number {
  return depth * MERGED_BASE_PADDING + (mayNest ? SECOND_MERGE_PADDING : 0);
}

export interface MergedVersion {
  readonly version: Version;
  readonly problems: readonly Problem[];
  readonly regions?: readonly string[];
}

/**
 * A conflict that markers cannot show keeps our version. In a merge of merge bases it keeps the base's
 * instead: both sides then differ from it, so they conflict unless they resolved it alike.
 */
export function* mergeVersions(job: FileJob, request: VersionRequest): Steps<MergedVersion> {
  const { db, depth } = job;
  const { path, versions: { base, ours, theirs }, origins } = request;
  // A base of another kind says nothing about the content.
  const versions = { base: sameKind(base, ours) ? base : NOTHING, ours, theirs };
  const clash = exists(base) ? messages.changedByBoth(job, path) : messages.addedByBoth(job, path);

  const mergedMode = mergeValues(mapThree(versions, ({ mode }) => mode));
  const mode = mergedMode ?? ours.mode;
  const merged = (oid: Oid): MergedVersion => ({
    version: { mode, oid },
    problems: mergedMode === undefined ? [clash] : [],
  });
  const unmerged = (problem: Problem): MergedVersion => ({
    version: depth > 0 ? base : ours,
    problems: [problem],
  });

  const oids = mapThree(versions, ({ oid }) => oid);
  const oid = mergeValues(oids);
  if (oid !== undefined) return merged(oid);
  if (isLink(mode)) return unmerged(clash);
  if (isSubmodule(mode)) {
    const newer = exists(versions.base) ? newerCommit(job, path, oids) : null;
    return newer === null ? unmerged(messages.submoduleDiverged(job, path)) : merged(newer);
  }

  yield;
  const contents = mapThree(versions, (one) => exists(one) ? db.read(one.oid).data : NO_BYTES);
  const content = yield* mergeFileContent(job, {
    path,
    contents,
    labels: markerLabels(job.labels, origins),
    markerPadding: request.markerPadding,
  });
  if (content.verdict === "binary") {
    const oid = depth > 0 ? db.write("blob", contents.base) : ours.oid;
    return { version: { mode, oid }, problems: [messages.notMergeable(job, path)] };
  }
  const result = merged(db.write("blob", content.data));
  if (content.verdict === "clean") return result;
  const problem = content.reason ? messages.withReason(clash, content.reason) : clash;
  return { ...result, problems: [problem], regions: content.regions };
}

const NO_BYTES = new Uint8Array(0);

function markerLabels(labels: Three<string>, origins: Three<string> | undefined): Three<string> {
  if (!origins || origins.ours === origins.theirs) return labels;
  return {
    base: `${labels.base}:${origins.base}`,
    ours: `${labels.ours}:${origins.ours}`,
    theirs: `${labels.theirs}:${origins.theirs}`,
  };
}

/** If both sides advanced a submodule along one line of history, the commit that is further ahead. */
function newerCommit(job: FileJob, path: string, { base, ours, theirs }: Three<Oid>): Oid | null {
  const objects = job.options.submodule?.(path);
  if (!objects) return null;
  const graph = commitGraph(objects);
  const liesBetween = (middle: Oid, last: Oid): boolean =>
    isAncestor(graph, base, middle) && isAncestor(graph, middle, last);
  try {
    return liesBetween(ours, theirs) ? theirs : liesBetween(theirs, ours) ? ours : null;
  } catch (error) {
    if (isAgentqError(error, "object-missing")) return null;
    throw error;
  }
}
