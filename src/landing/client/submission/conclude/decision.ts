/** Tells an agent what a person has decided about its refused ticket, or has yet to decide. */
import { spell } from "../../../../advice/spell.ts";
import type { LandingSession } from "../../call/session.ts";
import { describeClosing } from "../../../queue/chain/decision-text.ts";
import { decisionOn, isClosing } from "../../../queue/chain/decisions.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";
import { readSnapshot } from "../../../queue/chain/snapshot.ts";
import { taskOrTicketName } from "../../../queue/chain/task-names.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";

/** In both cases the advice to repair the task is replaced. */
export async function withDecision(
  { queue, snapshot }: LandingSession,
  document: ResultDocument,
  signal: AbortSignal,
): Promise<ResultDocument> {
  const { ticket, candidate, outcome, reason, report } = document;
  if (outcome !== "refused" || ticket === null) return document;
  // The reason for cancelling a waiting ticket is recorded after the cancellation.
  if (reason === REASONS.cancelled && document.number !== undefined) {
    snapshot = await readSnapshot(queue, signal);
  }
  const decision = await decisionOn(queue, snapshot, { ticket, candidate }, signal);
  const command = spell("start");
  const { giveUp: _, ...rest } = document;
  if (decision && isClosing(decision)) {
    const text = `${describeClosing(decision)}\nTo begin other work without it, run ${command}`;
    const ended = reason === REASONS.cancelled ? document : { ...rest, reason: decision.kind };
    return { ...ended, decision, report: text, command };
  }
  if (reason !== REASONS.approval) return document;
  const advice = `Tell the user that ${
    taskOrTicketName(document.number, ticket)
  } waits for them. To begin other work meanwhile, run ${command}`;
  return { ...rest, report: `${report}\n${advice}`, command };
}
