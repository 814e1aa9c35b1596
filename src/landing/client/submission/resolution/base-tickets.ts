/** Finds the waiting tickets that have to land before a resolution. */
import type { Context } from "../../call/context.ts";
import { type LandingSession, ticketEntry } from "../../call/session.ts";
import { numberOf, type TicketEntry } from "../../../queue/chain/chain.ts";
import { hasResult } from "../../../queue/chain/early.ts";
import type { After } from "../../../queue/chain/message-schemas.ts";
import { taskNumberOf } from "../../../queue/chain/task-names.ts";

/**
 * Adds the tickets that `links` stand on. A task below counts in the version that is going to land.
 * @param cars the waiting tickets that are forecast to land
 */
export async function ticketsOfBase(
  context: Context,
  session: LandingSession,
  links: readonly After[],
  cars: readonly TicketEntry[],
): Promise<After[]> {
  const found = new Map<number, After>();
  const open = [...links];
  for (const link of open) {
    const named = await ticketEntry(context, session, link.ticket);
    const task = link.original === undefined ? taskNumberOf(named.message) : undefined;
    const car = cars.find(({ message }) => task !== undefined && taskNumberOf(message) === task);
    const { ticket, candidate, agentq } = (car ?? named).message;
    if (found.has(ticket) && link.original === undefined) continue;
    found.set(ticket, car ? { ticket, commit: candidate } : link);
    if (hasResult(session.snapshot, numberOf(car ?? named))) continue;
    open.push(...(agentq?.after ?? []).map(({ ticket, commit }) => ({ ticket, commit })));
  }
  return [...found.values()];
}

/** The `after` of a resolution: that of its task, the rest of its landing base, and last the tickets that it is made for. */
export function afterOf(
  own: readonly After[] = [],
  base: readonly After[],
  rivals: readonly After[],
): After[] {
  const isNamed = ({ commit }: After): boolean =>
    [...own, ...rivals].some((one) => one.commit === commit);
  return [...own, ...base.filter((one) => !isNamed(one)), ...rivals];
}
