/** Finds out whether a task's own check may have failed for lack of an install. */
import { spell } from "../../../../advice/spell.ts";
import type { Context } from "../../call/context.ts";
import type { Result } from "../../../queue/chain/messages.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";
import type { Queue } from "../../../queue/chain/snapshot.ts";
import { submitFlags } from "../../../clone/outbox/request.ts";
import { plainRequest, withFlags } from "../../../clone/tasks/inherit.ts";
import type { OwnFacts } from "../../../clone/tasks/refusal/facts.ts";
import { isOpen, lastTicket, type Task } from "../../../clone/tasks/task.ts";

/** The shell's exit code for a program that is missing. */
const NOT_FOUND = 127;

/** @param options.isQuiet it does not print where checks run if there is nothing to install */
export async function installFactsOf(
  context: Context,
  { isDefault, names }: Queue,
  task: Task,
  { ticket, reason, candidate, tip, agentq }: Result,
  options: { readonly isQuiet?: boolean } = {},
): Promise<OwnFacts["install"]> {
  const failed = agentq?.verify;
  if (reason !== REASONS.verify || !failed || failed.cmd !== task.flags.verifyCmd) return undefined;
  if (!isOpen(task) || lastTicket(task).ticket !== ticket) return undefined;
  const { explainFailedCheck } = await import("../feedback/fresh-checkout.ts");
  const verifyCmd = await explainFailedCheck(context, failed.cmd, [tip, candidate], options);
  if (verifyCmd === null) return undefined;

  const request = withFlags(plainRequest(candidate), task.flags);
  const flags = submitFlags(request, context.repository().head().oid);
  const branch = isDefault === false ? names.branchName : undefined;
  return {
    command: spell("submit", flags, { verifyCmd, branch }),
    isProgramMissing: failed.exit === NOT_FOUND,
  };
}
