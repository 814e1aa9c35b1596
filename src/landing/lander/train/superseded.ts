/**
 * A resolution can also repair a check that fails only together with other tickets. Its links then name the ticket that
 * it `supersedes`. On its author's word, that ticket conflicts with the others, and tasks/alternatives.ts applies.
 */
import type { Ticket } from "../../queue/chain/messages.ts";
import { REASONS } from "../../queue/chain/reasons.ts";
import { taskNumberOf } from "../../queue/chain/task-names.ts";
import { refusalOf } from "../../settings/refusal.ts";
import type { Refusal } from "../workspace/workspace.ts";

/**
 * Null unless a repair of the ticket waits, and all the tickets that it merges can land.
 * @param waiting the tickets that have no result and are not cancelled
 * @param isAhead whether a ticket has landed, or is in the train ahead of `own`
 */
export async function refuseSuperseded(
  own: Ticket,
  waiting: readonly Ticket[],
  isAhead: (ticket: number) => Promise<boolean>,
): Promise<Refusal | null> {
  const task = taskNumberOf(own);
  if (task === undefined) return null;
  const isBehind = (other: number): boolean =>
    other > own.ticket && waiting.some(({ ticket }) => ticket === other);
  for (const repair of waiting.filter((one) => taskNumberOf(one) === task)) {
    const links = repair.agentq?.after?.filter(({ supersedes }) => supersedes === own.ticket) ?? [];
    if (links.length === 0) continue;
    const canLand = await Promise.all(
      links.map(({ ticket }) => isBehind(ticket) || isAhead(ticket)),
    );
    if (canLand.includes(false)) continue;
    const report =
      `It fails a check together with other tasks, so its author queued a repair as ticket ${repair.ticket}.`;
    return refusalOf(REASONS.merge, report);
  }
  return null;
}
