/**
 * Orders the checks of a run, and keeps them from affecting each other. Each check should find the files
 * that it would find if its ticket were alone in the run.
 */
import type { KeepRule } from "../../../git/checkout/clean.ts";
import { keptFor } from "../../settings/cache.ts";
import type { Check, RunRequest } from "./types.ts";
import { nodeUtil } from "../../../platform/builtins.ts";

/** Required checks come first, in the order of `agentq.json`, whichever tickets they apply to. */
export function sequenceOf({ checks, tickets }: Pick<RunRequest, "checks" | "tickets">): Check[] {
  const rank = ({ position }: Check) => position ?? Number.MAX_SAFE_INTEGER;
  return checks.toSorted((a, b) => rank(a) - rank(b)).flatMap((check) =>
    check.forEachTicket && tickets.length > 1
      ? tickets.map(({ message: { ticket, candidate } }) => ({
        ...check,
        ticket: { number: ticket, candidate },
      }))
      : [check]
  );
}

export const hasSameSetup = (a: Check, b: Check): boolean =>
  nodeUtil().isDeepStrictEqual([a.setup, a.cache], [b.setup, b.cache]);

/**
 * Returns a function to call before each of `checks`. If the checkout must be reset first, because another
 * ticket's command ran last, it returns what to keep: the caches, and what the checks before those commands built.
 */
export function ticketIsolation(
  checks: readonly Check[],
  listUntracked: (cache: Check["cache"]) => string[],
): (index: number) => KeepRule | null {
  const groupOf = ({ by, command }: Check) => by === "branch" ? command : null;
  let shared = new Set<string>();
  return (index) => {
    const [previous, check] = [checks[index - 1], checks[index]!];
    const isInGroup = (other: Check) =>
      groupOf(other) === groupOf(check) && hasSameSetup(other, check);
    const isNeighbour = (other: Check) =>
      isInGroup(other) && other.ticket.number !== check.ticket.number;
    if (previous === undefined || !isInGroup(previous)) {
      if (checks.some(isNeighbour)) shared = new Set(listUntracked(check.cache));
      return null;
    }
    if (!isNeighbour(previous)) return null;
    const isCache = keptFor(check);
    return (entry, files) => shared.has(entry.path) || isCache(entry, files);
  };
}
