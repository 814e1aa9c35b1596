/** The `feedback` of a refused task: what an agent needs for the repair, if a script runs agentq for it. */
import { shortOid } from "../../../../git/objects/oid.ts";
import { shownPath } from "../../../../git/paths/path-quote.ts";
import { describeMeanwhile } from "../../../checks/runs/failure-notice.ts";
import type { TaskStatusDocument } from "../../../clone/tasks/ledger/schema.ts";
import { type StateWord, wordForReason } from "../../../clone/tasks/ledger/states.ts";
import { quoteTitle } from "../../../clone/tasks/naming.ts";
import type { ResultEntry } from "../../../queue/chain/chain.ts";
import { CHANGES_REQUESTED } from "../../../queue/chain/decision-text.ts";
import { findResult } from "../../../queue/chain/early.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";
import { reportWithoutCommands } from "../../../queue/chain/report-commands.ts";
import { documentOfResult } from "../../../reports/documents/documents.ts";
import type { Context } from "../../call/context.ts";
import { unlessFailed } from "../../call/optional.ts";
import { type LandingSession, repositoryWith } from "../../call/session.ts";

const REFUSED: readonly StateWord[] = ["conflict", "failed", "refused", "blocked"];

/** The reports of these results say nothing about the change. */
const WITHOUT_FINDINGS: readonly string[] = [REASONS.cancelled, REASONS.approval];

/** Null unless the task's deciding ticket was refused, blocked or sent back. */
export async function feedbackOn(
  context: Context,
  session: LandingSession,
  { ticket, state, reason, ended }: TaskStatusDocument,
): Promise<string | null> {
  const request = ended?.reason?.startsWith(CHANGES_REQUESTED) ? ended.reason : null;
  if (state !== "refused" && !REFUSED.includes(wordForReason(reason))) return null;
  const result = await findResult(session.queue, session.snapshot, ticket, context.signal);
  const lines = request === null
    ? [`The change has not landed: ${reason}.`]
    : ["The change has not landed, because it was sent back.", request];
  if (result && !WITHOUT_FINDINGS.includes(result.message.reason)) {
    lines.push(
      ...await changesMeanwhile(context, session, result),
      reportWithoutCommands(result.message),
      ...await causesOfConflicts(context, session, result),
    );
  }
  return lines.join("\n").trimEnd();
}

async function changesMeanwhile(
  context: Context,
  session: LandingSession,
  result: ResultEntry,
): Promise<string[]> {
  const { withCollisions } = await import("../../submission/feedback/failure-causes.ts");
  const document = await withCollisions(context, { session }, result, documentOfResult(result));
  return describeMeanwhile(document.changedMeanwhile);
}

/** A result does not record them, so the merge is repeated. They only explain, so there are none after an error. */
async function causesOfConflicts(
  context: Context,
  session: LandingSession,
  { message: { reason, candidate: own, files = [] } }: ResultEntry,
): Promise<string[]> {
  const { tip } = session.snapshot;
  if (reason !== REASONS.merge || tip === null) return [];
  const { conflictsWithBranch } = await import("../../submission/feedback/conflict-causes.ts");
  const conflicts = await unlessFailed(context, [], async () => {
    const repository = await repositoryWith(context, session, [own, tip]);
    return await conflictsWithBranch(repository, session, { own, tip }, context.signal);
  });
  return conflicts.filter(({ path }) => files.includes(path)).flatMap(({ path, changedBy = [] }) =>
    changedBy.map(({ task, commit, title }) => {
      const name = task === null ? `commit ${shortOid(commit)}` : `task ${task}`;
      return `${shownPath(path)} was changed by ${name} ${quoteTitle(title)}.`;
    })
  );
}
