/** Adds to the result of a ticket that changes the checks: their last lines, or why a set-up may have failed. */
import { orElse } from "../../../../errors.ts";
import type { Context } from "../../call/context.ts";
import { stateOrNull } from "../../call/session.ts";
import type { ResultEntry } from "../../../queue/chain/chain.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";
import { readNewChecks } from "../../../checks/runs/new-checks.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";

export async function withNewChecks(
  context: Context,
  { message: { ticket, agentq } }: ResultEntry,
  document: ResultDocument,
): Promise<ResultDocument> {
  const state = stateOrNull(context);
  const steps = state && agentq?.run?.id ? readNewChecks(state, agentq.run.id, ticket) : [];
  const { outcome, reason, giveUp } = document;
  if (outcome === "landed") {
    const newChecks = steps.filter(({ isSetup }) => !isSetup)
      .map(({ command, ms, output }) => ({ command, ms, output }));
    return newChecks.length > 0 ? { ...document, newChecks } : document;
  }
  const hasFailed = reason === REASONS.verify || reason === REASONS.timeout;
  const isOursToRepair = giveUp !== undefined;
  if (!hasFailed || !isOursToRepair || !agentq?.verify) return document;
  const { explainRefusedSetup } = await import("./refused-setup.ts");
  // The refusal must be reported even if the clone lacks its commits.
  const { cmd } = agentq.verify;
  const advice = orElse([], () => explainRefusedSetup(context, document, cmd, steps));
  return advice.length > 0 ? { ...document, advice } : document;
}
