/** Reads the tickets and results of a queue from some number on. */
import type { Oid, Origin } from "../../../../git/types.ts";
import { systemClock } from "../../../../platform/clock.ts";
import { expectMuchWork } from "../../../../platform/jit.ts";
import {
  createChainReader,
  type Entry,
  type NumberedChain,
  numberOf,
} from "../../../queue/chain/chain.ts";
import { readClaims } from "../../../queue/chain/claims.ts";
import { standingResult } from "../../../queue/chain/overwritten.ts";
import { readAhead } from "../../../queue/chain/read-ahead.ts";
import type { Queue, Snapshot } from "../../../queue/chain/snapshot.ts";
import { readControl } from "../../../queue/lease/control.ts";
import { ledgerFile } from "./cache.ts";
import type { Records } from "./derive.ts";
import { type ChainRange, prefetchRanges } from "./prefetch.ts";
import { type ResultRow, resultRow, type Row, type TicketRow, ticketRow } from "./rows.ts";

/** A shorter range is read through the queue's own caches, and is not worth a file. */
const SHORT = 32;
/** Between so many rows, a lander in the same process gets its turn. */
const ROWS_AT_ONCE = 100;

export interface QueueView {
  readonly queue: Queue;
  readonly snapshot: Snapshot;
}

export interface LedgerOptions {
  /** The state directory, for the cache. */
  readonly state: string | null;
  readonly signal?: AbortSignal | undefined;
}

/** Each list is a part of its chain without gaps, oldest first. */
interface Cached {
  readonly queue: readonly TicketRow[];
  readonly done: readonly ResultRow[];
}

export interface RowRange {
  readonly records: Omit<Records, "decisions">;
  /** It is higher than was asked for if the origin lacks the older entries. */
  readonly first: number;
  /** The same queue, with what was fetched at hand. */
  readonly queue: Queue;
}

/** @throws `corrupt-chain` */
export async function readRange(
  view: QueueView,
  from: number,
  { state, signal }: LedgerOptions,
): Promise<RowRange> {
  const { snapshot } = view;
  const isLong = numberOf(snapshot.queue) - from > SHORT;
  const file = ledgerFile<Cached>(isLong ? state : null, view.queue, "rows");
  const stored = file.read();
  const cached = stored?.queue[0] && stored.queue[0].ticket <= from
    ? stored
    : { queue: [], done: [] };
  const ranges = (["queue", "done"] as const).map((chain) => ({
    chain,
    top: snapshot[chain],
    lowest: Math.max(from, cached[chain].at(-1)?.ticket ?? 0),
  }));
  const queue = await withPrefetched(view, ranges, signal);
  const { chains } = queue;

  /** Walks down to the first entry that the cache has. Its id vouches for all the older ones. */
  async function rowsOf<C extends NumberedChain, R extends Row>(
    chain: C,
    known: readonly R[],
    toRow: (entry: Entry<C>) => R | Promise<R>,
  ): Promise<R[]> {
    const rows: R[] = [];
    let at = snapshot[chain] as Entry<C> | null;
    while (at !== null && numberOf(at) >= from) {
      const index = numberOf(at) - (known[0]?.ticket ?? 0);
      if (known[index]?.oid === at.oid) return [...known.slice(0, index + 1), ...rows.reverse()];
      rows.push({ ...await toRow(at), oid: at.oid });
      if (rows.length % ROWS_AT_ONCE === 0) await systemClock.sleep(0, signal);
      at = numberOf(at) === from ? null : await chains.before(chain, at, signal);
    }
    return rows.reverse();
  }

  const [tickets, results, claims, { cancelled }] = await Promise.all([
    rowsOf("queue", cached.queue, ticketRow),
    rowsOf(
      "done",
      cached.done,
      async (entry) => resultRow(await standingResult(chains, snapshot.earlyHead, entry, signal)),
    ),
    readClaims(queue, snapshot, signal),
    readControl(view.queue, snapshot.lock, signal),
  ]);
  const since = <R extends Row>(rows: readonly R[], first: number): R[] =>
    rows.filter(({ ticket }) => ticket >= first);
  const covered = Math.max(
    tickets[0]?.ticket ?? from,
    results[0]?.ticket ?? Math.min(from, snapshot.next),
  );
  if (tickets.at(-1) !== cached.queue.at(-1) || results.at(-1) !== cached.done.at(-1)) {
    const kept = snapshot.checkpointHead ? Math.max(covered, from) : covered;
    file.write({ queue: since(tickets, kept), done: since(results, kept) });
  }

  const first = Math.max(from, covered);
  const records = {
    tickets: since(tickets, first),
    results: [...since(results, first), ...(snapshot.early ?? []).map(resultRow)],
    ...{ cancelled, claims, tip: snapshot.tip },
  };
  return { records, first, queue };
}

/** The queue, with the ranges at hand. They may not fit into the memory cache of its own reader. */
async function withPrefetched(
  { queue, snapshot }: QueueView,
  ranges: readonly ChainRange[],
  signal: AbortSignal | undefined,
): Promise<Queue> {
  const { origin, chains } = queue;
  if (!chains.isRemote()) return queue;
  if (ranges.every(({ top, lowest }) => numberOf(top) - lowest <= SHORT)) {
    await Promise.all(
      ranges.map(({ chain, top, lowest }) => top && readAhead(chains, chain, top, lowest, signal)),
    );
    return queue;
  }
  expectMuchWork();
  const heads = [snapshot.decisionsHead, snapshot.claimsHead].filter((oid) => oid !== undefined);
  const fetched = await prefetchRanges(queue, ranges, heads, signal);
  const get = (oid: Oid): Uint8Array | undefined => fetched.get(oid) ?? chains.commits.get(oid);
  const readCommits: Origin["readCommits"] = (oids, ...rest) =>
    oids.every((oid) => fetched.has(oid))
      ? Promise.resolve(fetched)
      : origin.readCommits(oids, ...rest);
  return {
    ...queue,
    origin: { ...origin, readCommits },
    chains: createChainReader(origin, { get, put() {}, save() {} }),
  };
}
