/** Cancels an original ticket together with its resolutions. It needs only the origin, so any clone can do that. */
import type { Context } from "../../call/context.ts";
import { type LandingSession, ticketEntry, withNewSnapshot } from "../../call/session.ts";
import { numberOf, type TicketEntry } from "../../../queue/chain/chain.ts";
import { hasResult } from "../../../queue/chain/early.ts";
import { ticketsFrom } from "../../../queue/chain/read-ahead.ts";
import { originalOf } from "../../../clone/tasks/alternatives.ts";
import { cancelIn } from "../deliver/cancel.ts";

/** How many waiting tickets are searched. */
const MAX_SEARCHED = 256;

const originalOfEntry = ({ message: { ticket, agentq } }: TicketEntry): number =>
  originalOf({ ticket, after: agentq?.after })!;

/** Answers as {@link cancelIn} does. It is too late if any of the tickets is landing. */
export async function cancelWithAlternatives(
  context: Context,
  session: LandingSession,
  ticket: number,
): ReturnType<typeof cancelIn> {
  const others = await waitingAlternatives(context, session, ticket);
  const outcomes = [await cancelIn(context, session, ticket)];
  for (const other of others) {
    outcomes.push(await cancelIn(context, await withNewSnapshot(context, session), other));
    if (outcomes.at(-1) === "cancelled") {
      context.progress.line(`cancelled ticket ${other} of the same task`);
    }
  }
  return outcomes.find((one) =>
    typeof one === "string" ? one === "on-branch" : one.message.landed
  ) ??
    outcomes.find((one) => one === "cancelled") ?? outcomes[0]!;
}

async function waitingAlternatives(
  context: Context,
  { queue, snapshot }: LandingSession,
  ticket: number,
): Promise<number[]> {
  if (snapshot.unacked === 0 || ticket > numberOf(snapshot.queue)) return [];
  const original = originalOfEntry(await ticketEntry(context, { queue, snapshot }, ticket));
  const from = Math.max(original, snapshot.next);
  const later = await ticketsFrom(queue, snapshot, from, MAX_SEARCHED, context.signal);
  return later.filter((one) => originalOfEntry(one) === original).map(numberOf)
    .filter((other) => other !== ticket && !hasResult(snapshot, other));
}
