/** The one function that says in which order the waiting tickets land. */
import type { TicketEntry } from "../../queue/chain/chain.ts";

/** After this many urgent tickets in a row, the oldest ordinary ticket goes next. */
export const MAX_OVERTAKES = 3;

export interface Waiting {
  /** The oldest tickets that `done` lacks, as many as a train may have. */
  readonly oldest: readonly TicketEntry[];
  /** The urgent tickets without a result, oldest first. */
  readonly urgent: readonly TicketEntry[];
  /** How many tickets have gone ahead of the oldest one. */
  readonly overtakes: number;
  /** The queue is paused for all but urgent tickets. */
  readonly urgentOnly: boolean;
}

/** The tickets of the next train. An urgent ticket goes alone, so that no other ticket can fail its run. */
export function landingOrder(
  { oldest, urgent: [urgent], overtakes, urgentOnly }: Waiting,
): { tickets: readonly TicketEntry[]; isUrgent: boolean } {
  if (urgent && (urgentOnly || overtakes < MAX_OVERTAKES)) {
    return { tickets: [urgent], isUrgent: true };
  }
  return { tickets: urgentOnly ? [] : oldest, isUrgent: false };
}
