/** `resume`: lifts a pause, or accepts a branch that was rewound. */
import * as z from "zod/mini";
import { spell } from "../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { isOid } from "../../../git/objects/oid.ts";
import { resolveCommit } from "../../../git/refs/revision.ts";
import type { Oid } from "../../../git/types.ts";
import { systemClock } from "../../../platform/clock.ts";
import { NO_TIP } from "../../queue/chain/messages.ts";
import { readControl } from "../../queue/lease/control.ts";
import { resumeQueue } from "../../queue/lease/operator.ts";
import type { ControlDocument } from "../../reports/documents/schemas.ts";
import { participantId } from "../../clone/enqueue/participant.ts";
import type { Context } from "../call/context.ts";
import { type Call, text } from "../call/options.ts";
import { type LandingSession, openSession, warnInto, workingRepository } from "../call/session.ts";
import { readPastStaleTip } from "../../queue/lease/stale-tip.ts";

export const OPTIONS = z.object({ acceptTip: z.optional(text) });

export async function run(
  context: Call<ControlDocument>,
  { acceptTip }: z.output<typeof OPTIONS>,
): Promise<ControlDocument> {
  const acceptedTip = acceptTip === undefined ? null : tipOf(context, acceptTip);
  const session = await openSession(context);
  const { queue } = session;
  const snapshot = acceptedTip === null
    ? session.snapshot
    : await readPastStaleTip(queue, session.snapshot, context.signal);
  const warnings: string[] = [];
  // The record comes first, so that no ticket can land between the two pushes.
  if (acceptedTip !== null && acceptedTip === snapshot.tip) {
    await barRemovedCommits(context, { ...session, snapshot }, acceptedTip).catch((error) => {
      if (!isAgentqError(error, "push-refused")) throw error;
      warnInto(context, warnings)(
        `the removed commits could not be recorded, so an old clone can land them again: ${error.message}`,
      );
    });
  }
  await resumeQueue(queue, snapshot, acceptedTip, {
    clock: systemClock,
    by: participantId(),
    signal: context.signal,
  });
  const branch = queue.names.branchName;
  const document: ControlDocument = {
    schema: "agentq.control/1",
    branch,
    paused: null,
    acceptedTip,
    ...(warnings.length > 0 && { warnings }),
  };
  await context.report(document);
  return document;
}

/** Records the commits that the branch has lost, so that landers refuse them and `sync` drops them. */
async function barRemovedCommits(
  context: Context,
  { origin, queue, snapshot }: LandingSession,
  tip: Oid,
): Promise<void> {
  const { recordRemoved } = await import("../../queue/chain/removed.ts");
  const { recordsOf } = await import("../../integrate/provenance/queue.ts");
  const { cloneHistory } = await import("../../integrate/provenance/reflog.ts");
  const { removedCommits } = await import("../../integrate/provenance/removed.ts");
  const { createWorkingObjects } = await import("../../queue/objects/working-objects.ts");
  const { trackingRefOf } = await import("../../clone/working-copy/tracking.ts");
  const { signal, remote } = context;
  const clone = context.repositoryOrNull();
  const control = await readControl(queue, snapshot.lock, signal);
  // Commits that were pushed directly are in no result, but the lock or this clone may have seen them.
  const seenHere = clone &&
    cloneHistory(clone, trackingRefOf(clone, remote, queue.names.branchName)).formerTips;
  const formerTips = [control.tip, control.acceptedTip, ...seenHere ?? []]
    .filter((oid): oid is Oid => oid !== null && oid !== NO_TIP);
  const repository = await workingRepository(context, origin, await origin.shallow?.(signal));
  const objects = createWorkingObjects(origin, repository.objects);
  const landings = recordsOf(queue, snapshot, signal);
  const removed = await removedCommits(objects, { tip, formerTips, landings }, signal);
  await recordRemoved(queue, snapshot, removed, { clock: systemClock, signal });
  if (removed.commits.size === 0) return;
  const count = removed.commits.size === 1
    ? "1 removed commit"
    : `${removed.commits.size} removed commits`;
  context.progress.line(`recorded ${count}, which landers refuse from now on`);
  context.progress.line(
    "The queue's refs still reach what was removed. If that includes a secret, rotate it, " +
      `then run ${spell("purge")}`,
  );
}

/** Resolves a full object id or a revision of the clone. @throws `usage` */
function tipOf(context: Context, given: string): string {
  if (isOid(given)) return given;
  try {
    return resolveCommit(context.repository(), given);
  } catch (error) {
    if (!isAgentqError(error, "revision-unknown", "not-a-repository")) throw error;
    throw new AgentqError(
      "usage",
      `--accept-tip: ${JSON.stringify(given)} is not a commit in this clone`,
      {
        hint: `Pass the full commit id. ${
          spell("status", { json: true })
        } shows it as snapshot.tip.`,
      },
    );
  }
}
