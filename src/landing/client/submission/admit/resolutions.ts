/**
 * Runs the gate on the conflicts that were resolved during a rebuild. A lander cannot do that: one side of such a
 * conflict holds work that was left out, and must not reach the origin.
 */
import { AgentqError } from "../../../../errors.ts";
import type { CommitReader } from "../../../../git/history/history.ts";
import { checkGate } from "../../../../merge/gate.ts";
import { overlay } from "../../../../merge/overlay.ts";
import { branchConfigAt } from "../../../settings/branch-config.ts";
import { generatorLookup } from "../../../integrate/generators.ts";
import { hasCommit, summaryOf } from "../../../integrate/provenance/commits.ts";
import { recordedIn } from "../../../integrate/provenance/headers.ts";
import { scratchCommit } from "../../../integrate/provenance/replay.ts";
import type { Provenance } from "../../../integrate/provenance/survey.ts";
import type { SubmitRequest } from "../../../clone/outbox/request.ts";

/**
 * @param keptFlags the flags of the request, which the command that accepts a finding repeats
 * @throws `resolution-refused`, `object-missing`
 */
export function assertSoundResolutions(
  reader: CommitReader,
  { tip, head, commits }: Provenance,
  { accepts, drops }: SubmitRequest,
  keptFlags: readonly string[],
): void {
  const objects = overlay(reader);
  const resolutions = commits.filter(({ kind }) => kind === "new")
    .flatMap(({ oid, versions = [] }) => [oid, ...versions]);
  for (const oid of resolutions.filter((one) => hasCommit(objects, one))) {
    const { conflict } = recordedIn(objects, oid);
    if (!conflict?.every((tree) => objects.has(tree))) continue;
    const config = branchConfigAt(objects, tip);
    const base = scratchCommit(objects, conflict[0], []);
    const merge = scratchCommit(objects, summaryOf(objects, oid).tree, [
      scratchCommit(objects, conflict[1], [base], "your changes"),
      scratchCommit(objects, conflict[2], [base], "the branch"),
    ]);
    const verdict = checkGate(objects, {
      tip: base,
      candidate: scratchCommit(objects, summaryOf(objects, head).tree, [merge]),
      mode: config.gate,
      generatorOf: generatorLookup(config),
      accepts,
      drops,
      keptFlags,
    });
    if (verdict.ok) continue;
    throw new AgentqError("resolution-refused", `nothing was queued. ${verdict.report.trimEnd()}`, {
      details: { reason: verdict.reason, paths: verdict.files },
    });
  }
}
