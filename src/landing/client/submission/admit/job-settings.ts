/** Nobody watches a job of `run`, and a change of the settings could turn the checks off for all later ones. */
import { parse, type ParseError } from "jsonc-parser";
import { AgentqError, attempt, orElse } from "../../../../errors.ts";
import { commitsBetween, mergeBases } from "../../../../git/history/history.ts";
import { treeOf } from "../../../../git/objects/commit.ts";
import type { ObjectReader, Oid } from "../../../../git/types.ts";
import { isLandingBase } from "../../../../merge/landing-bases.ts";
import { branchConfigAt, branchConfigEntry, CONFIG_FILE } from "../../../settings/branch-config.ts";
import { pathMatcher } from "../../../settings/path-patterns.ts";
import { readingTrees } from "../../call/read-trees.ts";
import { upstreamOf } from "../../call/upstream.ts";
import type { Admission } from "./types.ts";

/** Null if the job leaves the settings alone, or if the lander will ask a person anyway. */
export async function objectionToJobsSettings(
  admission: Admission,
  candidate: Oid,
): Promise<AgentqError | null> {
  if (!changesSettings(admission, candidate) || await isUnderReview(admission)) return null;
  return new AgentqError(
    "job-changes-settings",
    `the job changes ${CONFIG_FILE}, which decides the checks, so it needs a person`,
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

/** The file is unchanged if it is the branch's, either now or where the candidate leaves the branch. */
function changesSettings(admission: Admission, candidate: Oid): boolean {
  const { objects } = admission.context.repository();
  function settingsAt(commit: Oid): string | undefined {
    const entry = branchConfigEntry(objects, treeOf(objects, commit));
    return entry?.file ? valueOf(objects, entry.oid) : entry?.oid;
  }
  const proposed = settingsAt(candidate);
  const upstream = upstreamOf(admission);
  if (upstream === null) return proposed !== undefined;
  if (proposed === settingsAt(upstream)) return false;
  const bases = orElse([], () => mergeBases(objects, upstream, candidate));
  const brought = orElse([], () => commitsBetween(objects, upstream, candidate));
  bases.push(...brought.filter((oid) => isLandingBase(objects, oid)));
  return bases.length === 0 || bases.some((base) => settingsAt(base) !== proposed);
}

/** Only the origin's tip shows which rule the lander will apply. */
async function isUnderReview({ context, session }: Admission): Promise<boolean> {
  const tip = session?.snapshot.tip;
  if (!tip) return false;
  const reviewIn = (objects: ObjectReader): readonly string[] | undefined =>
    orElse(undefined, () => branchConfigAt(objects, tip).review, "pins-invalid");
  const review = await readingTrees(context, session.origin, [tip], reviewIn);
  return pathMatcher(review ?? [])(CONFIG_FILE);
}
