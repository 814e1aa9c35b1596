/** Offers to submit a commit again with an install in front of its own check. */
import { spell } from "../../../advice/spell.ts";
import type { Context } from "../../call/context.ts";
import type { Result } from "../../chain/messages.ts";
import { REASONS } from "../../chain/reasons.ts";
import { submitFlags } from "../../outbox/request.ts";
import type { ResultDocument } from "../../schemas.ts";
import { plainRequest, withFlags } from "../../tasks/inherit.ts";
import type { NextStep } from "../../tasks/refusal/facts.ts";
import { isOpen, lastTicket, type Task } from "../../tasks/task.ts";
import { withStep } from "./step.ts";

/** The shell's exit code for a program that is missing. */
const NOT_FOUND = 127;

/**
 * The refusal with that offer, or null if there is none to make.
 * @param step the table's answer. A command of it stays the document's own, unless a program was missing.
 */
export async function withOfferToInstall(
  context: Context,
  task: Task,
  document: ResultDocument,
  { ticket, reason, candidate, tip, agentq }: Result,
  step: NextStep,
): Promise<ResultDocument | null> {
  const failed = agentq?.verify;
  if (reason !== REASONS.verify || !failed || failed.cmd !== task.flags.verifyCmd) return null;
  if (!isOpen(task) || lastTicket(task).ticket !== ticket) return null;
  const { explainFailedCheck, OFFER_INSTALL } = await import("../feedback/fresh-checkout.ts");
  const verifyCmd = await explainFailedCheck(context, failed.cmd, [tip, candidate]);
  if (verifyCmd === null) return null;

  const request = withFlags(plainRequest(candidate), task.flags);
  const flags = submitFlags(request, context.repository().head().oid);
  const command = spell("submit", flags, { verifyCmd, branch: document.branch });
  if (step.do !== "run" || failed.exit === NOT_FOUND) {
    return withStep(document, { do: "run", sentence: OFFER_INSTALL, command });
  }
  const sentence = `${OFFER_INSTALL}, run: ${command}\n` +
    `If the check needs none, the change is at fault. ${step.sentence}`;
  return withStep(document, { ...step, sentence });
}
