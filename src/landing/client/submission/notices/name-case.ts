/**
 * Finds a new name that differs from another only by case. Nothing is fetched for this, so the other name may be
 * unknown until the ticket is queued or has landed, when only a warning is left.
 */
import { orElse } from "../../../../errors.ts";
import { commitInfo, mergeBases } from "../../../../git/history/history.ts";
import { treeOf } from "../../../../git/objects/commit.ts";
import { quotePath } from "../../../../git/paths/path-quote.ts";
import type { Oid } from "../../../../git/types.ts";
import { caseClashes } from "../../../../merge/case-clashes.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";
import type { Notice } from "../../../clone/enqueue/unlanded-secrets.ts";
import { findingId } from "../../../clone/guard/suspects.ts";
import type { Pipeline, Queued } from "../types.ts";
import { listed } from "./listed.ts";
import type { Submission } from "./types.ts";

export function newCaseClashes(
  { objects, tip, commits, request: { candidate } }: Submission,
): Notice[] {
  const fork = tip && orElse(null, () => mergeBases(objects, tip, candidate)[0] ?? null);
  const own = new Set(commits);
  const parents = commits.flatMap((oid) => commitInfo(objects, oid).parents)
    .filter((oid) => !own.has(oid));
  const treeOrNull = (commit: Oid | null): Oid | null => commit && treeOf(objects, commit);
  return caseClashes(objects, {
    head: treeOf(objects, candidate),
    bases: [...new Set([...parents, fork])].map(treeOrNull),
    tip: treeOrNull(tip),
    fork: treeOrNull(fork),
  }).map((pair) => ({
    id: findingId("case", pair.join("\0"), null),
    path: pair[0]!,
    problem: `${namePair(pair)} differ only by case, which macOS and Windows cannot tell apart`,
    remedy: "Rename the one that you added, commit that, and submit again.",
    condition: "nobody checks the project out on such a disk",
  }));
}

const namePair = (pair: readonly string[]): string =>
  pair.map((path) => quotePath(path)).join(" and ");

/** For a ticket that waits, once the tip has been fetched to look for conflicts. */
export function warnOfCaseClashesWithTip(
  { context, warn }: Pipeline,
  candidate: Oid,
  tip: Oid,
): void {
  const { objects } = context.repository();
  const text = orElse(null, () => {
    const [ancestor] = mergeBases(objects, tip, candidate);
    if (ancestor === undefined) return null;
    const [fork, head] = [treeOf(objects, ancestor), treeOf(objects, candidate)];
    return describe(caseClashes(objects, { head, bases: [fork], tip: treeOf(objects, tip), fork }));
  });
  if (text !== null) warn(text);
}

export function warnOfLandedCaseClashes(
  { context, warn }: Pipeline,
  { session: { origin } }: Queued,
  { tip, landed }: ResultDocument,
): void {
  const objects = origin.objects() ?? context.repositoryOrNull()?.objects;
  if (objects === undefined || tip === null || landed === null) return;
  const text = orElse(null, () => {
    const [base, head] = [treeOf(objects, tip), treeOf(objects, landed)];
    return describe(caseClashes(objects, { head, bases: [base], tip: base, fork: base }));
  });
  if (text !== null) warn(text);
}

function describe(pairs: readonly string[][]): string | null {
  if (pairs.length === 0) return null;
  const named = listed(pairs.map(namePair));
  return `some names differ only by case, which macOS and Windows cannot tell apart: ${named}. ` +
    "Rename or remove one of each pair, and submit that change.";
}
