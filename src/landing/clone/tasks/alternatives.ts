/**
 * A task that conflicts with a ticket ahead can have several tickets at once: the original, and resolutions that merge
 * it with the other ticket. The lander's usual rules let the right one land.
 *
 *     the ticket ahead     original      resolution
 *     lands                conflicts     lands
 *     does not land        lands         is refused by the rule for `after`
 */
import type { After } from "../../queue/chain/message-schemas.ts";
import { isMergeRefusal, REASONS } from "../../queue/chain/reasons.ts";

interface Alternative {
  readonly ticket: number | null;
  readonly after?: readonly After[] | undefined;
  readonly merged?: readonly unknown[] | undefined;
  readonly closed?: string | undefined;
}

/** The number of a resolution's original, or else the ticket's own. */
export const originalOf = ({ ticket, after }: Alternative): number | null =>
  after?.find(({ original }) => original !== undefined)?.original ?? ticket;

/** The tickets ahead that a resolution merges, in the order of its merges. */
export const rivalsIn = (after: readonly After[] = []): After[] =>
  after.filter(({ original }) => original !== undefined);

/** Whether a resolution repairs a failed check, or builds on one that does. See train/superseded.ts. */
export const hasRepair = (after: readonly After[] = []): boolean =>
  after.some(({ supersedes }) => supersedes !== undefined);

/** The tickets that a resolution has merged itself. The others come from the resolution that it builds on. */
export function newRivalsIn(after: readonly After[] = []): After[] {
  const last = rivalsIn(after).slice(-1);
  return hasRepair(last)
    ? after.filter(({ supersedes }) => supersedes === last[0]!.supersedes)
    : last;
}

/** The last of a task's tickets, with its original and that one's other resolutions. */
export function alternativesIn<T extends Alternative>(tickets: readonly T[]): T[] {
  const original = originalOf(tickets.at(-1)!);
  if (original === null || !tickets.some(({ after }) => after)) return tickets.slice(-1);
  return tickets.filter((one) => originalOf(one) === original);
}

export const isBlockedBy = (reason: string | null): boolean =>
  reason === REASONS.blocked || reason === REASONS.holdsCancelled;

/**
 * The one that says what has become of the task. Among refused ones, that changes when the ticket ahead lands, so a
 * decision that has ended the task counts on whichever of them it was recorded.
 */
export function decidingAmong<T extends Alternative & { readonly reason: string | null }>(
  all: readonly T[],
): T {
  return all.find(({ reason }) => reason === REASONS.landed) ??
    all.findLast(({ reason, ticket }) => reason === null && ticket !== null) ??
    all.findLast(({ closed }) => closed !== undefined) ??
    all.findLast(({ reason }) =>
      reason === null || !isMergeRefusal(reason) && !isBlockedBy(reason)
    ) ??
    all.findLast(({ merged }) => merged) ?? all.find(({ after }) => !after) ?? all[0]!;
}
