/** Tells an agent what a person has decided about its refused ticket, or has yet to decide. */
import { spell } from "../../../../advice/spell.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import { wordsFor } from "../../../clone/tasks/naming.ts";
import { describeClosing, requestsChanges } from "../../../queue/chain/decision-text.ts";
import { decisionOn, isClosing } from "../../../queue/chain/decisions.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";
import { readSnapshot } from "../../../queue/chain/snapshot.ts";
import { taskOrTicketName } from "../../../queue/chain/task-names.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";
import { recordOf } from "./step.ts";

/** Replaces the advice that the refusal alone would get. */
export async function withDecision(
  context: Context,
  { queue, snapshot }: LandingSession,
  document: ResultDocument,
): Promise<ResultDocument> {
  const { signal } = context;
  const { ticket, candidate, outcome, reason, report } = document;
  if (outcome !== "refused" || ticket === null) return document;
  // The reason for cancelling a waiting ticket is recorded after the cancellation.
  if (reason === REASONS.cancelled && document.number !== undefined) {
    snapshot = await readSnapshot(queue, signal);
  }
  const decision = await decisionOn(queue, snapshot, { ticket, candidate }, signal);
  // After a release or a hotfix, other work is for the branch that the settings name.
  const isElsewhere = Boolean(queue.defaultBranch?.namedBy) && !queue.isDefault;
  const command = spell("start", isElsewhere ? { branch: null } : undefined);
  const { giveUp: _, ...rest } = document;
  if (decision && isClosing(decision) && requestsChanges(decision)) {
    const task = recordOf(context, queue, document);
    const reopen = task
      ? spell("reopen", { branch: null }, ...wordsFor(task))
      : spell("reopen", document.number ?? ticket);
    return {
      ...document,
      reason: reason === REASONS.cancelled ? reason : decision.kind,
      decision,
      report: `${describeClosing(decision, document.number)}\nTo make those changes, run ${reopen}`,
      command: reopen,
    };
  }
  if (decision && isClosing(decision)) {
    const advice = `To begin other work, and give this task up, run ${command}`;
    const text = `${describeClosing(decision)}\n${advice}`;
    const ended = reason === REASONS.cancelled ? document : { ...rest, reason: decision.kind };
    return { ...ended, decision, report: text, command };
  }
  if (reason !== REASONS.approval) return document;
  const advice = `Tell the user that ${
    taskOrTicketName(document.number, ticket)
  } waits for them. To begin other work meanwhile, run ${command}`;
  return { ...rest, report: `${report}\n${advice}`, command };
}
