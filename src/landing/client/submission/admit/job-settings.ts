/** Nobody watches a job of `run`, and a change of the settings could turn off the checks or widen the permissions of all later ones. */
import { parse, type ParseError } from "jsonc-parser";
import { AgentqError, attempt, orElse } from "../../../../errors.ts";
import { commitsBetween, mergeBases } from "../../../../git/history/history.ts";
import { treeOf } from "../../../../git/objects/commit.ts";
import { listPaths } from "../../../../git/paths/path-quote.ts";
import type { ObjectReader, Oid } from "../../../../git/types.ts";
import { isLandingBase } from "../../../../merge/landing-bases.ts";
import { changedAgentSettings } from "../../../settings/agent-settings.ts";
import { branchConfigAt, branchConfigEntry, CONFIG_FILE } from "../../../settings/branch-config.ts";
import { type PathMatcher, pathMatcher } from "../../../settings/path-patterns.ts";
import { readingTrees } from "../../call/read-trees.ts";
import { upstreamOf } from "../../call/upstream.ts";
import type { Admission } from "./types.ts";

/** Null if the job leaves the settings alone, or if the lander will ask a person anyway. */
export async function objectionToJobsSettings(
  admission: Admission,
  candidate: Oid,
): Promise<AgentqError | null> {
  const changed = changedByJob(admission, candidate);
  if (changed.length === 0) return null;
  const isUnderReview = await reviewRule(admission);
  const unread = changed.filter((path) => !isUnderReview(path));
  if (unread.length === 0) return null;
  const permissions = unread.filter((path) => path !== CONFIG_FILE);
  // The person who lands it must hear of both.
  const changes = [
    unread.includes(CONFIG_FILE) && `${CONFIG_FILE}, which decides the checks`,
    permissions.length > 0 &&
    `${listPaths(permissions)}, from which later agents would take permissions or hooks`,
  ];
  return new AgentqError(
    "job-changes-settings",
    `the job changes ${changes.filter(Boolean).join(", and ")}, so it needs a person`,
  );
}

/** It is the same for files that differ only in white space and comments. An unreadable file stands for itself. */
function valueOf(objects: ObjectReader, oid: Oid): string {
  const errors: ParseError[] = [];
  const value = attempt(() => {
    const text = new TextDecoder().decode(objects.read(oid).data);
    return JSON.stringify(parse(text, errors, { allowTrailingComma: true }));
  });
  return value === undefined || errors.length > 0 ? oid : value;
}

function changedBetween(objects: ObjectReader, before: Oid, after: Oid): string[] {
  function configIn(tree: Oid): string | undefined {
    const entry = branchConfigEntry(objects, tree);
    return entry?.file ? valueOf(objects, entry.oid) : entry?.oid;
  }
  return [
    ...configIn(before) === configIn(after) ? [] : [CONFIG_FILE],
    ...changedAgentSettings(objects, before, after),
  ];
}

/** A file is unchanged if it is the branch's, either now or where the candidate leaves the branch. */
function changedByJob(admission: Admission, candidate: Oid): string[] {
  const { objects } = admission.context.repository();
  const proposed = treeOf(objects, candidate);
  const upstream = upstreamOf(admission);
  if (upstream === null) return changedBetween(objects, objects.format.emptyTree, proposed);
  const changedSince = (commit: Oid): string[] =>
    changedBetween(objects, treeOf(objects, commit), proposed);
  const changed = changedSince(upstream);
  if (changed.length === 0) return [];
  const bases = orElse([], () => mergeBases(objects, upstream, candidate));
  const brought = orElse([], () => commitsBetween(objects, upstream, candidate));
  bases.push(...brought.filter((oid) => isLandingBase(objects, oid)));
  const sinceBases = new Set(bases.flatMap(changedSince));
  return bases.length === 0 ? changed : changed.filter((path) => sinceBases.has(path));
}

/** Only the origin's tip shows which rule the lander will apply. */
async function reviewRule({ context, session }: Admission): Promise<PathMatcher> {
  const tip = session?.snapshot.tip;
  if (!tip) return () => false;
  const reviewIn = (objects: ObjectReader): readonly string[] | undefined =>
    orElse(undefined, () => branchConfigAt(objects, tip).review, "pins-invalid");
  const review = await readingTrees(context, session.origin, [tip], reviewIn);
  return pathMatcher(review ?? []);
}
