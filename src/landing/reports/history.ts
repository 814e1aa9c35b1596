/**
 * Reads the newest results for `log`, `stats` and `report`. The cost depends on how many are asked
 * for, not on the length of the queue. Results of weave and of version 0.1 do not repeat the ticket's
 * subject and time of submission, so their tickets are read too.
 */
import {
  type ChainReader,
  type Entry,
  type NumberedChain,
  numberOf,
  type ResultEntry,
  type TicketEntry,
} from "../queue/chain/chain.ts";
import { CLOCK_SKEW_MS } from "../queue/chain/early.ts";
import { standingResult } from "../queue/chain/overwritten.ts";
import { readAhead } from "../queue/chain/read-ahead.ts";
import type { Snapshot } from "../queue/chain/snapshot.ts";
import { checkDuration } from "./durations.ts";

/** Entries that are read together. The reader's cache holds this many, however large they are. */
const PAGE = 250;
/** The start of the year 10000. Later times, and times before 1970, count as not recorded. */
const MAX_TIME = 253_402_300_800_000;

/** What people want to know about a finished ticket. Times are in milliseconds since 1970. */
export interface TicketFacts {
  readonly subject: string | null;
  readonly author: string | null;
  /** The linked worktree that it came from. */
  readonly worktree?: string | undefined;
  /** The name of its task in the submitter's clone. */
  readonly task?: string | undefined;
  readonly submittedAt: number | null;
  readonly startedAt: number | null;
  readonly endedAt: number | null;
  /** How long its checks took. */
  readonly durationMs?: number | undefined;
}

export interface Finished extends TicketFacts {
  readonly result: ResultEntry;
}

export const validTime = (ms: number | null | undefined): number | null =>
  ms != null && ms > 0 && ms < MAX_TIME ? ms : null;

/** The milliseconds between two times. They may come from different clocks, so the least is 0. */
export const between = (from: number | null, to: number | null): number | null =>
  from === null || to === null ? null : Math.max(0, to - from);

/** Up to `count` entries from `head` backwards, in pages. */
export async function* pagesFrom<C extends NumberedChain>(
  chains: ChainReader,
  chain: C,
  head: Entry<C> | null,
  count: number,
  signal?: AbortSignal,
): AsyncGenerator<Entry<C>[]> {
  const lowest = Math.max(0, numberOf(head) - count + 1);
  for (let at = count > 0 ? head : null; at !== null;) {
    const end = Math.max(lowest, numberOf(at) - PAGE);
    await readAhead(chains, chain, at, end, signal);
    const page: Entry<C>[] = [];
    while (at !== null && page.length < PAGE) {
      page.push(at);
      at = numberOf(at) > lowest ? await chains.before(chain, at, signal) : null;
    }
    yield page;
  }
}

/** The `count` results with the highest numbers, in pages. They include those of urgent tickets that `done` lacks. */
export async function* resultPages(
  chains: ChainReader,
  { done, early = [], earlyHead }: Snapshot,
  count: number,
  signal?: AbortSignal,
): AsyncGenerator<ResultEntry[]> {
  const ahead = early.toSorted((a, b) => numberOf(b) - numberOf(a)).slice(0, count);
  if (ahead.length > 0) yield ahead;
  for await (const page of pagesFrom(chains, "done", done, count - ahead.length, signal)) {
    const results: ResultEntry[] = [];
    for (const entry of page) results.push(await standingResult(chains, earlyHead, entry, signal));
    yield results;
  }
}

/** The newest `count` finished tickets, newest first. */
export async function* finishedTickets(
  chains: ChainReader,
  snapshot: Snapshot,
  count: number,
  signal?: AbortSignal,
): AsyncGenerator<Finished> {
  let lastRead = snapshot.queue;
  for await (const results of resultPages(chains, snapshot, count, signal)) {
    const old = results.filter(({ message }) => message.agentq?.submittedAt === undefined);
    const tickets = new Map<number, TicketEntry>();
    if (old.length > 0) {
      const [newest, oldest] = [numberOf(old[0]!), numberOf(old.at(-1)!)];
      const head = await chains.find("queue", lastRead!, newest, signal);
      for await (const page of pagesFrom(chains, "queue", head, newest - oldest + 1, signal)) {
        for (const ticket of page) tickets.set(numberOf(ticket), lastRead = ticket);
      }
    }
    for (const result of results) yield finished(result, tickets.get(numberOf(result)));
  }
}

/** Where the work of a ticket or a result is. The id of a task begins with its name. */
export function sourceOf(
  { worktree, task }: Pick<TicketFacts, "worktree" | "task"> = {},
): Pick<TicketFacts, "worktree" | "task"> {
  return { ...(worktree && { worktree }), ...(task && { task: task.split("-")[0] }) };
}

/** The results among `tickets` that were recorded at the time `from` or later. */
export async function* endedSince(
  tickets: AsyncIterable<Finished>,
  from: number,
): AsyncGenerator<Finished> {
  for await (const ticket of tickets) {
    const { endedAt, result } = ticket;
    if (endedAt === null) continue;
    if (endedAt >= from) yield ticket;
    // A result that was published out of turn is older than some of those with lower numbers.
    else if (endedAt < from - CLOCK_SKEW_MS && result.message.agentq?.overtook === undefined) {
      return;
    }
  }
}

/** The facts of a result. Its ticket supplies those that an old result lacks. */
export function finished(result: ResultEntry, ticket?: TicketEntry): Finished {
  const [own, asked] = [result.message.agentq, ticket?.message.agentq];
  return {
    result,
    subject: own?.subject ?? (asked?.title || asked?.subject) ?? null,
    author: own?.author ?? asked?.author ?? null,
    ...sourceOf(own),
    submittedAt: validTime(
      own?.submittedAt ?? asked?.submittedAt ?? (ticket && ticket.seconds * 1000),
    ),
    startedAt: validTime(own?.startedAt),
    endedAt: validTime(own?.endedAt ?? result.seconds * 1000),
    ...(own && validTime(own.startedAt) && validTime(own.endedAt) &&
      { durationMs: checkDuration(own) }),
  };
}
