/**
 * Warns of a new name that differs from another only by case. Nothing is fetched for this, so the other name may be
 * unknown until the ticket has landed. All steps use the same text, which one call prints only once.
 */
import { commitInfo, mergeBases } from "../../../../git/history/history.ts";
import { eitherOf } from "../../../../git/objects/either-of.ts";
import { quotePath } from "../../../../git/paths/path-quote.ts";
import type { Oid } from "../../../../git/types.ts";
import { caseClashes } from "../../../../merge/case-clashes.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";
import { orElse } from "../../../clone/tasks/holdings.ts";
import { upstreamOf } from "../admit/clone-view.ts";
import type { Pipeline, Queued } from "../types.ts";
import { treeOf } from "./changed-files.ts";
import { listed } from "./listed.ts";
import type { Submission } from "./types.ts";

export function newCaseClashes(
  { context, task, admitted: { admission } }: Submission,
): string | null {
  if (task === null || task.commits.length === 0) return null;
  const { objects: inClone } = context.repository();
  const direct = admission.session?.origin.objects();
  const objects = direct ? eitherOf(inClone, direct) : inClone;
  const tip = direct ? admission.session!.snapshot.tip : upstreamOf(admission);
  const fork = tip && orElse(null, () => mergeBases(objects, tip, task.head)[0] ?? null);
  const own = new Set(task.commits);
  const parents = task.commits.flatMap((oid) => commitInfo(inClone, oid).parents)
    .filter((oid) => !own.has(oid));
  const treeOrNull = (commit: Oid | null): Oid | null => commit && treeOf(objects, commit);
  return describe(caseClashes(objects, {
    head: treeOf(objects, task.head),
    bases: [...new Set([...parents, fork])].map(treeOrNull),
    tip: treeOrNull(tip),
    fork: treeOrNull(fork),
  }));
}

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
  const named = listed(pairs.map((pair) => pair.map((path) => quotePath(path)).join(" and ")));
  return `some names differ only by case, which macOS and Windows cannot tell apart: ${named}. ` +
    "Rename or remove one of each pair, and submit that change.";
}
