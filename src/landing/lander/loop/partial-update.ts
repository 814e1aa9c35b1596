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
import type { Control } from "../../queue/lease/control.ts";
import type { HeldLock } from "../../queue/lease/held-lock.ts";
import { corruptChain, NO_TIP } from "../../queue/chain/messages.ts";
import type { Queue, Snapshot } from "../../queue/chain/snapshot.ts";
import type { Landings, Workspace } from "../workspace/workspace.ts";
import { newestResult } from "../../queue/chain/early.ts";
import { claimedCandidate } from "../../integrate/merge-commit.ts";

export type LockHistory = Pick<HeldLock, "control" | "interrupted">;

export interface NextTicket {
  readonly snapshot: Snapshot;
  /** The commit that the queue landed last. */
  readonly landed: Oid | null;
  readonly ticket: TicketEntry;
  readonly landings: Landings;
}

/**
 * If the branch is already at the result of landing the ticket, returns the tip that it was landed on.
 * Otherwise returns null. Any of these counts as evidence:
 *
 * 1. The newest lock entry says that its push published exactly this.
 * 2. The branch is the deterministic merge or squash of its first parent and this ticket.
 * 3. The branch is the candidate, and a holder that stopped responding last saw it at an ancestor.
 * 4. The branch is the candidate, contains the last landing, and was elsewhere when the ticket was
 *    queued. Whether another kind of lander or a person moved it, the request has been fulfilled.
 */
export async function alreadyPublished(
  at: NextTicket,
  held: LockHistory,
  workspace: Workspace,
  signal: AbortSignal,
): Promise<Oid | null> {
  const { ticket } = at;
  const { tip } = at.snapshot;
  if (tip === null || tip === at.landed) return null;
  const { published } = held.control();
  if (published?.ticket === ticket.message.ticket && published.landed === tip) return published.tip;

  const { candidate } = ticket.message;
  if (tip === candidate) {
    // The branch may be at a cancelled ticket's candidate, but that does not mean that the ticket landed.
    const moved = held.control().cancelled.includes(ticket.message.ticket) ? null : movedFrom(at);
    for (const before of [held.interrupted(), moved]) {
      if (before === null || before === tip) continue;
      if (before === NO_TIP || await workspace.contains(tip, before, signal)) return before;
    }
    return null;
  }
  return await madeOnto(tip, at, workspace, signal);
}

/** The first parent of `commit`, if landing the ticket on it makes exactly `commit`. Otherwise null. */
async function madeOnto(
  commit: Oid,
  { ticket, landings }: NextTicket,
  workspace: Workspace,
  signal: AbortSignal,
): Promise<Oid | null> {
  const [first, second] = await workspace.parents(commit, signal);
  const candidate = second ?? claimedCandidate(await workspace.reading(commit, signal), commit);
  if (first === undefined || candidate !== ticket.message.candidate) return null;
  return await workspace.mergedCommit(ticket, first, signal, landings) === commit ? first : null;
}

/** How many first-parent commits below the tip are searched for a publication. */
export const MAX_BURIED = 256;

/**
 * Finds the ticket's publication below the tip, where somebody pushed on top of it before it was
 * recorded. It uses the first three kinds of evidence of {@link alreadyPublished}.
 */
export async function buriedPublication(
  at: NextTicket,
  held: LockHistory,
  workspace: Workspace,
  signal: AbortSignal,
): Promise<{ readonly tip: Oid; readonly landed: Oid } | null> {
  const { ticket } = at;
  const { published } = held.control();
  let commit = at.snapshot.tip;
  for (let n = 0; n < MAX_BURIED && commit !== null && commit !== at.landed; n++) {
    if (published?.ticket === ticket.message.ticket && published.landed === commit) {
      return { tip: published.tip, landed: commit };
    }
    if (commit === ticket.message.candidate) {
      const before = await forwardedFrom(commit, held, workspace, signal);
      return before === null ? null : { tip: before, landed: commit };
    }
    if (commit === ticket.message.agentq?.tip) return null;
    const tip = await madeOnto(commit, at, workspace, signal);
    if (tip !== null) return { tip, landed: commit };
    commit = (await workspace.parents(commit, signal))[0] ?? null;
  }
  return null;
}

/** Where an unresponsive holder last saw the branch, if `candidate` descends from that commit. Otherwise null. */
async function forwardedFrom(
  candidate: Oid,
  held: LockHistory,
  workspace: Workspace,
  signal: AbortSignal,
): Promise<Oid | null> {
  const before = held.interrupted();
  if (before === null || before === candidate) return null;
  return before === NO_TIP || await workspace.contains(candidate, before, signal) ? before : null;
}

/** Where the branch was before it moved to the ticket's candidate. Null if it may have been there all along. */
function movedFrom(
  { snapshot, landed, ticket }: NextTicket,
): Oid | null {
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
  { snapshot, control, landed }: {
    readonly snapshot: Snapshot;
    readonly control: Control;
    readonly landed: Oid;
  },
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
