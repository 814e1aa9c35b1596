/** A ticket for runs outside the queue, which need only the branch's own checks. */
import type { Oid } from "../../../git/types.ts";
import type { TicketEntry } from "../../queue/chain/chain.ts";
import { NO_TIP } from "../../queue/chain/messages.ts";

export function unqueuedTicket(candidate: Oid, ticket: number): TicketEntry {
  const noCommand = { verify_cmd: null, verify_timeout: null, check: null, checkers: null };
  return {
    oid: NO_TIP,
    parents: [],
    seconds: Math.floor(Date.now() / 1000),
    message: { kind: "ticket", ticket, candidate, submitter: "init", ...noCommand },
  };
}
