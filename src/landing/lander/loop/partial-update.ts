/**
 * Recognises a partial ref update. An origin that stops in the middle of an atomic push can leave the
 * branch moved but not `done`, or `done` moved but not the branch.
 *
 * The second case, which agentq should complete, looks like a deliberate force-push, which it must not
 * undo. To tell them apart, the lander releases the lock in a separate, later push. That entry confirms
 * that the landing had arrived whole.
 */
import type { Oid } from "../../../git/types.ts";
import type { TicketEntry } from "../../queue/chain/chain.ts";
import type { PublishedStep } from "../../queue/lease/control.ts";
import { corruptChain, NO_TIP } from "../../queue/chain/messages.ts";
import type { Queue, Snapshot } from "../../queue/chain/snapshot.ts";
import type { Workspace } from "../workspace/workspace.ts";
import { landingsOf, newestResult } from "../../queue/chain/early.ts";
import { claimedCandidate } from "../../integrate/merge-commit.ts";
import { openTools, type Session } from "./session.ts";
import type { View } from "./view.ts";

/** How many first-parent commits below the tip are searched for a publication. */
export const MAX_BURIED = 256;

/**
 * The step of the branch that has landed the ticket without a result, or null. It is at the tip, unless somebody pushed
 * on top of it before it was recorded. Any of these counts as evidence for a commit:
 *
 * 1. The newest lock entry says that its push published exactly this.
 * 2. It is the deterministic merge or squash of its first parent and this ticket.
 * 3. It is the candidate, and a holder that stopped responding last saw the branch at an ancestor.
 * 4. It is the candidate and the tip, contains the last landing, and the branch was elsewhere when the ticket was
 *    queued. Whether another kind of lander or a person moved it, the request has been fulfilled.
 *
 * @param landed the commit that the queue landed last
 */
export async function searchPublication(
  session: Session,
  { snapshot, control }: View,
  ticket: TicketEntry,
  landed: Oid | null,
  signal: AbortSignal,
): Promise<Omit<PublishedStep, "ticket"> | null> {
  const { workspace } = await openTools(session);
  const held = session.seat.held();
  const { published, cancelled } = held?.control() ?? control;
  const { ticket: number, candidate, agentq } = ticket.message;
  const landings = () => landingsOf(session.queue.chains, snapshot, signal);

  /** The first parent of `commit`, if landing the ticket on it makes exactly `commit`. Otherwise null. */
  async function madeOnto(commit: Oid): Promise<Oid | null> {
    const [first, second] = await workspace.parents(commit, signal);
    const claimed = second ?? claimedCandidate(await workspace.reading(commit, signal), commit);
    if (first === undefined || claimed !== candidate) return null;
    return await workspace.mergedCommit(ticket, first, signal, landings) === commit ? first : null;
  }

  /** The commit from which the branch was fast-forwarded to the candidate, if that is known. */
  async function forwardedFrom(): Promise<Oid | null> {
    // The branch may be at a cancelled ticket's candidate, but that does not mean that the ticket landed.
    const mayHaveMoved = candidate === snapshot.tip && !cancelled.includes(number);
    const moved = mayHaveMoved ? movedFrom(snapshot, landed, ticket) : null;
    for (const before of [held?.interrupted() ?? null, moved]) {
      if (before === null || before === candidate) continue;
      if (before === NO_TIP || await workspace.contains(candidate, before, signal)) return before;
    }
    return null;
  }

  let commit = snapshot.tip;
  for (let n = 0; n < MAX_BURIED && commit !== null && commit !== landed; n++) {
    if (published?.ticket === number && published.landed === commit) {
      return { tip: published.tip, landed: commit };
    }
    const isQueuedAt = commit === agentq?.tip;
    if (isQueuedAt && commit !== snapshot.tip && commit !== candidate) return null;
    const tip = commit === candidate ? await forwardedFrom() : await madeOnto(commit);
    if (tip !== null) return { tip, landed: commit };
    if (isQueuedAt || commit === candidate) return null;
    commit = (await workspace.parents(commit, signal))[0] ?? null;
  }
  return null;
}

/** Where the branch was before it moved to the ticket's candidate. Null if it may have been there all along. */
function movedFrom(snapshot: Snapshot, landed: Oid | null, ticket: TicketEntry): Oid | null {
  const seen = ticket.message.agentq?.tip;
  if (seen === snapshot.tip) return null;
  return landed ?? (seen === null ? NO_TIP : seen ?? null);
}

/**
 * Validates the result that the branch is about to be moved to. It must belong to the ticket of its
 * number, and its commit must contain the candidate and the tip. A result written by hand must not move
 * the branch backwards, or to a commit that nobody queued.
 * @throws `corrupt-chain`
 */
export async function assertPublication(
  queue: Queue,
  { snapshot, control }: View,
  landed: Oid,
  workspace: Workspace,
  signal: AbortSignal,
): Promise<void> {
  const { oid, message } = newestResult(snapshot)!;
  const ticket = await queue.chains.find("queue", snapshot.queue!, message.ticket, signal);
  const { candidate } = ticket.message;
  if (message.candidate !== candidate) {
    throw corruptChain(
      "done",
      oid,
      `is the result of ${message.candidate}, but ticket ${message.ticket} is for ${candidate}`,
    );
  }
  // A squash or a rebase does not contain its candidate. It names it, or the lock chain announced it.
  const isRewritten = message.agentq?.method !== undefined &&
    (control.published?.landed === landed ||
      claimedCandidate(await workspace.reading(landed, signal), landed) === candidate);
  const parts = [message.tip, message.agentq?.from ?? NO_TIP, isRewritten ? NO_TIP : candidate];
  for (const part of parts.filter((oid) => oid !== NO_TIP)) {
    if (!await workspace.contains(landed, part, signal)) {
      throw corruptChain(
        "done",
        oid,
        `says that ${landed} was landed, which doesn't contain ${part}`,
      );
    }
  }
}
