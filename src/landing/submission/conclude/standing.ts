/** A result says what happened at the time. This finds out whether a landing still stands. */
import { isAgentqError } from "../../../errors.ts";
import { parseIdentity } from "../../../git/objects/identity.ts";
import type { Oid } from "../../../git/types.ts";
import { landingsOf } from "../../chain/early.ts";
import { readRemoved } from "../../chain/removed.ts";
import { readSnapshot } from "../../chain/snapshot.ts";
import { emailOf, summaryOf } from "../../integrate/provenance/commits.ts";
import { revertOf } from "../../integrate/provenance/reverts.ts";
import type { Undone } from "../../result-schema.ts";
import { identityLine } from "../../working-copy/identity.ts";
import { readingTip } from "../../workspace/read-tip.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, reaches } from "../../call/session.ts";
import { commandFor } from "../../call/commands.ts";

/** How the landing was undone. Null if it stands, or if the branch cannot be read here. */
export async function howUndone(
  context: Context,
  session: LandingSession,
  landed: Oid,
): Promise<Undone | null> {
  const { signal } = context;
  const { origin, queue, snapshot } = session;
  const tip = session.lastTip();
  if (tip === null || tip === landed) return null;
  try {
    const removed = await readRemoved(origin, snapshot.removedHead, signal);
    if (removed.commits.has(landed) && !await reaches(context, origin, tip, landed)) {
      const command = commandFor(context, queue, "sync");
      return { how: "removed", ticket: null, commit: null, command };
    }
    const place = { clone: context.repositoryOrNull(), signal };
    const revert = await readingTip(
      origin,
      tip,
      place,
      (objects) => revertOf(objects, tip, landed),
    );
    if (revert === null) return null;
    const { commit } = revert;
    const ticket = await ticketOf(context, session, commit, landed);
    const command = ticket !== null && revert.isByAgentq
      ? commandFor(context, queue, `revert ${ticket}`)
      : `${commandFor(context, queue, "sync")} && git revert --no-edit ${commit.slice(0, 12)} && ` +
        commandFor(context, queue, "submit");
    return { how: "reverted", ticket, commit, command };
  } catch (error) {
    signal.throwIfAborted();
    if (!isAgentqError(error)) throw error;
    return null;
  }
}

/** Whether the commit's author is not the clone's user. False if the clone has no identity. */
export function isByAnother(context: Context, commit: Oid): boolean {
  const { config, objects } = context.repository();
  try {
    const { email } = parseIdentity(identityLine(config, "author"));
    return email.toLowerCase() !== emailOf(summaryOf(objects, commit));
  } catch (error) {
    if (!isAgentqError(error)) throw error;
    return false;
  }
}

/** The ticket that landed `commit` after `since`. Its trailers may be from another queue, so the results decide. */
async function ticketOf(
  { signal }: Context,
  { queue }: LandingSession,
  commit: Oid,
  since: Oid,
): Promise<number | null> {
  const snapshot = await readSnapshot(queue, signal);
  for await (const { ticket, candidate, landed } of landingsOf(queue.chains, snapshot, signal)) {
    if (landed === commit || candidate === commit) return ticket;
    if (landed === since) break;
  }
  return null;
}

/** Says how a ticket's landing was undone, and what to run. */
export function describeUndone(landedAs: number, { how, ticket, commit, command }: Undone): string {
  if (how === "removed") {
    return `Ticket ${landedAs} landed, but was removed from the branch. To drop it from your clone too, run ${command}`;
  }
  const by = ticket === null ? `commit ${commit!.slice(0, 12)}` : `ticket ${ticket}`;
  return `Ticket ${landedAs} landed, but ${by} reverted it. To land it again, run ${command}`;
}
