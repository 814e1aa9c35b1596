/** Finds cancelled tickets by their candidates. Those without a result are in the lock chain, and the others in `done`. */
import type { Oid } from "../../../git/types.ts";
import type { TicketEntry } from "../chain/chain.ts";
import { resultsSince } from "../chain/early.ts";
import { REASONS } from "../chain/reasons.ts";
import type { Queue, Snapshot } from "../chain/snapshot.ts";
import type { Control } from "./control.ts";

/** How many results are searched. */
const MAX_RESULTS = 1024;

/** Lists the cancelled tickets whose candidates are among `commits`, oldest first. No commit is older than `seconds`. */
export type FindCancelled = (commits: ReadonlySet<Oid>, seconds: number) => Promise<TicketEntry[]>;

/** Searches the tickets before the number `before`. */
export function cancelledBefore(
  { chains }: Queue,
  { snapshot, control }: { readonly snapshot: Snapshot; readonly control: Control },
  before: number,
  signal?: AbortSignal,
): FindCancelled {
  return async (commits, seconds) => {
    const numbers = new Set(control.cancelled);
    for await (const { message } of resultsSince(chains, snapshot, seconds, MAX_RESULTS, signal)) {
      const { ticket, reason, candidate } = message;
      if (reason === REASONS.cancelled && commits.has(candidate)) numbers.add(ticket);
    }
    const found: TicketEntry[] = [];
    for (const number of [...numbers].filter((one) => one < before).sort((a, b) => a - b)) {
      const ticket = await chains.find("queue", snapshot.queue!, number, signal);
      if (commits.has(ticket.message.candidate)) found.push(ticket);
    }
    return found;
  };
}
