/** What `cancel` does with a ticket that has been refused already. */
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import type { ResultEntry } from "../../../queue/chain/chain.ts";
import { closeTicket, type Decision } from "../../../queue/chain/decisions.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";
import { assertNotReplaced } from "./replaced.ts";
import { nameOfUser } from "../../../clone/working-copy/identity.ts";

/**
 * Declines a ticket that needs approval. With a reason, it gives up any other refused ticket.
 * @returns the decision that stands, which may be an earlier approval; null if there is nothing to decide
 * @throws `ticket-replaced`
 */
export async function closeRefused(
  context: Context,
  { queue, snapshot }: LandingSession,
  { message: { ticket, candidate, landed, reason: outcome } }: ResultEntry,
  reason: string | null,
): Promise<Decision | null> {
  const { signal } = context;
  const needsApproval = outcome === REASONS.approval;
  if (landed || outcome === REASONS.cancelled || outcome === REASONS.nothing) return null;
  if (!needsApproval && reason === null) return null;
  await assertNotReplaced(queue, snapshot, ticket, signal);
  const by = nameOfUser(context.repositoryOrNull());
  const kind = needsApproval ? "declined" : "given up";
  return await closeTicket(queue, snapshot, { ticket, candidate, kind, by, reason }, signal);
}
