/** Submissions that are bound to a branch which the origin's HEAD has left. */
import type { SubmissionRecord } from "../src/landing/submissions.ts";
import type { SubmitPlace } from "../src/landing/submit-request.ts";
import type { Context } from "./context.ts";

/** Says what this clone keeps for the branch that was the origin's HEAD when it was tried, and is no longer. */
export function warnOfFormerHead(
  context: Context,
  records: readonly SubmissionRecord[],
  place: SubmitPlace,
): string[] {
  const warnings = records.filter((record) =>
    record.ticket === null && record.isDefault && place.isDefault &&
    record.branch !== place.branch && record.repository === place.repository &&
    record.url === place.url && record.namespace === place.namespace
  ).map(({ candidate, branch, submission }) =>
    `${candidate.slice(0, 12)} is kept for ${branch}, which is no longer the origin's HEAD: ` +
    `agentq flush delivers it there (submission ${submission})`
  );
  for (const warning of warnings) context.progress.warn(warning);
  return warnings;
}
