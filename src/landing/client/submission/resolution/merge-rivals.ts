/** A repair may merge several tickets. All its merges but the last are committed without the agent. */
import type { Oid } from "../../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import type { TicketEntry } from "../../../queue/chain/chain.ts";
import { commitLike } from "../../../clone/working-copy/rebuild/restack.ts";
import { mergeWithTicket } from "../../../clone/working-copy/ticket-merge.ts";

/** Merges each ticket in turn, and changes no ref or file. Null after a conflict. */
export async function mergeRivals(
  context: Context,
  session: LandingSession,
  start: Oid,
  rivals: readonly TicketEntry[],
): Promise<Oid | null> {
  const { signal } = context;
  const clone = context.repository();
  let own = start;
  for (const other of rivals) {
    const { ticket, candidate } = other.message;
    const sides = { own, base: null, other };
    const { merge, objects } = await mergeWithTicket(clone, session, sides, signal);
    if (!merge.clean) return null;
    own = await commitLike({ clone, signal }, objects, start, {
      tree: merge.tree,
      parents: [own, candidate],
      message: `Merge ticket ${ticket}\n`,
    });
  }
  return own;
}
