/** Applies what the origin says about a task to its record. */
import { union } from "./inherit.ts";
import { ticketNumbers } from "./naming.ts";
import type { Refreshed } from "./task-event.ts";
import { type Attempt, fateOf, lastTicket, type Task } from "./task.ts";

export function refreshed(task: Task, event: Refreshed): Task {
  const { refusal, version, includedTicket } = event;
  const { matched, unseen } = matchTickets(task, event.tickets);
  const tickets = [
    ...task.tickets.map((own) => {
      const theirs = matched.get(own);
      if (theirs) return withDerived(own, theirs);
      // A queue that was restored from a backup gives the number to another ticket.
      const holder = own.reason === null && own.ticket !== null && event.ticketAt(own.ticket);
      if (!holder) return own;
      return holder.candidate === own.candidate ? withDerived(own, holder) : withoutNumber(own);
    }),
    ...unseen.map((one) => ({ ...one, isForeign: true })),
  ].map((one) => one.ticket === refusal?.ticket ? { ...one, files: refusal.files } : one);
  let changed = withTickets(task, tickets);
  if (unseen.length > 0 && task.mark === "given-up") changed = { ...changed, mark: undefined };
  if (unseen.length > 0 && version) {
    const commits = union(task.commits, version.commits);
    const marks = union(task.marks, version.marks);
    changed = { ...changed, ...version, commits, marks, isOvertaken: true };
  }
  const isIncluded = includedTicket !== null && lastTicket(changed).ticket === includedTicket;
  return isIncluded ? { ...changed, mark: "included" } : changed;
}

/** Replaces the task's tickets, and remembers the numbers that it loses by that. */
export function withTickets(task: Task, tickets: Attempt[]): Task {
  const lost = ticketNumbers(task).filter((number) => !ticketNumbers({ tickets }).includes(number));
  return {
    ...task,
    tickets,
    ...(lost.length > 0 && { lostNumbers: union(task.lostNumbers, lost) }),
  };
}

export const withoutNumber = (attempt: Attempt): Attempt => ({
  ...attempt,
  ticket: null,
  since: undefined,
  isRequeue: undefined,
  fault: undefined,
});

/** Pairs the record's tickets with the ledger's. A submit that was killed during its push has not noted the number. */
export function matchTickets(
  task: Task,
  derived: readonly Attempt[],
): { matched: Map<Attempt, Attempt>; unseen: Attempt[] } {
  const matched = new Map<Attempt, Attempt>();
  const newest = Math.max(-1, ...ticketNumbers(task));
  const unseen = derived.filter((theirs) => {
    const same = task.tickets.filter((own) =>
      own.candidate === theirs.candidate && !matched.has(own)
    );
    const own = same.find(({ ticket }) => ticket === theirs.ticket) ??
      same.find(({ ticket, since = Infinity }) => ticket === null && since <= theirs.ticket!);
    if (own) matched.set(own, theirs);
    return !own && theirs.ticket! > newest;
  });
  return { matched, unseen };
}

/** Another process may have noted something from a newer snapshot, so nothing is taken back. */
function withDerived(own: Attempt, theirs: Attempt): Attempt {
  const { base: _, ...facts } = theirs;
  const known = Object.entries(facts).filter(([, value]) => value !== undefined && value !== null);
  const merged: Attempt = { ...own, ...Object.fromEntries(known) };
  if (merged.closed === undefined) return merged;
  if (own.needsChanges && theirs.closed !== undefined && !theirs.needsChanges) {
    return withDerived(
      { ...own, closed: undefined, needsChanges: undefined, reason: null },
      theirs,
    );
  }
  // The decision only explains a cancellation that the record has already.
  const isKnown = fateOf(own) === "closed" && !own.isRevivable && !theirs.needsChanges;
  if (own.closed !== undefined || isKnown) return { ...merged, withdrawn: own.withdrawn };
  return {
    ...merged,
    withdrawn: undefined,
    replaced: undefined,
    isRevivable: undefined,
    seen: false,
    told: undefined,
  };
}
