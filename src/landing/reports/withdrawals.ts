/** A ticket that makes way for a repair has the reason `cancelled`. Only its task shows that nobody gave the work up. */
import { isAgentqError } from "../../errors.ts";
import type { Result } from "../queue/chain/messages.ts";
import { REASONS } from "../queue/chain/reasons.ts";
import { originalOf, rivalsIn } from "../clone/tasks/alternatives.ts";
import { type Ledger, parentLink } from "../clone/tasks/ledger/derive.ts";
import type { LedgerOptions, QueueView } from "../clone/tasks/ledger/read.ts";
import type { StatsDocument } from "./schemas.ts";

/** Empty for any other ticket. */
export interface Withdrawal {
  readonly withdrawn?: boolean | undefined;
  /** Absent until the repair is queued. */
  readonly replacedBy?: number | undefined;
}

export type WithdrawalFinder = (result: Result) => Promise<Withdrawal>;

/** The second is the reason of a ticket that was stacked on a withdrawn one. */
export const mayBeWithdrawn = ({ reason, agentq }: Result): boolean =>
  (reason === REASONS.cancelled || reason === REASONS.holdsCancelled) && agentq?.task !== undefined;

export function withdrawalIn(ledger: Ledger, ticket: number): Withdrawal {
  const task = ledger.taskOf(ticket);
  const attempt = task?.tickets.find((one) => one.ticket === ticket);
  // Without an id, the tickets of a task have only their commit in common.
  if (task?.row.task === undefined || attempt === undefined || attempt.closed) return {};
  const { after } = task.rows.find((row) => row.ticket === ticket)!;
  const below = [parentLink(after) ?? [], rivalsIn(after)].flat().map((one) => one.ticket);
  const hasMadeWay = attempt.reason === REASONS.cancelled ||
    attempt.reason === REASONS.holdsCancelled &&
      below.some((one) => one < ticket && withdrawalIn(ledger, one).withdrawn);
  if (!hasMadeWay) return {};
  // A resolution stands beside its original, and is cancelled with it.
  const replacedBy = task.tickets.find((one) => originalOf(one)! > ticket)?.ticket ?? undefined;
  if (replacedBy !== undefined) return { withdrawn: true, replacedBy };
  const isOpen = attempt.withdrawn || attempt.reason === REASONS.holdsCancelled;
  return isOpen && task.state !== "closed" ? { withdrawn: true } : {};
}

/** For results that come newest first. It reads the tasks only for a cancelled ticket, and twice as many each time. */
export function withdrawalFinder(view: QueueView, options: LedgerOptions): WithdrawalFinder {
  let from = Infinity;
  let ledger: Ledger | undefined;
  return async (result) => {
    if (!mayBeWithdrawn(result)) return {};
    const { ticket } = result;
    if (ticket < from) {
      from = Math.max(0, ticket - Math.max(0, view.snapshot.next - ticket));
      const { readLedger } = await import("../clone/tasks/ledger/recall.ts");
      try {
        ledger = await readLedger(view, { ...options, from });
      } catch (error) {
        // The results can be listed without their tickets.
        if (!isAgentqError(error, "corrupt-chain", "chain-unsupported")) throw error;
      }
    }
    return ledger ? withdrawalIn(ledger, ticket) : {};
  };
}

/** The refusals by reason, without the withdrawn tickets. */
export const refusalsWithoutWithdrawn = ({ refusals }: StatsDocument): StatsDocument["refusals"] =>
  refusals.map(({ reason, count, withdrawn = 0 }) => ({ reason, count: count - withdrawn }))
    .filter(({ count }) => count > 0).sort((a, b) => b.count - a.count);
