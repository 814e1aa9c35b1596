/**
 * Reads the tasks that a command asks about: the entries after the checkpoint, those that it carries, and the old ones
 * that these lead to. Without a usable checkpoint, it reads the whole queue, and gives the same answers.
 */
import { isAgentqError } from "../../../../errors.ts";
import type { Oid } from "../../../../git/types.ts";
import { readDecisions } from "../../../queue/chain/decision-log.ts";
import { findResult } from "../../../queue/chain/early.ts";
import { CHECKPOINT_EVERY } from "../../../queue/chain/names.ts";
import type { Snapshot } from "../../../queue/chain/snapshot.ts";
import { union } from "../inherit.ts";
import {
  type Checkpoint,
  LABELS,
  openIndex,
  readCheckpoint,
  UnusableCheckpoint,
} from "./checkpoint.ts";
import {
  deriveTasks,
  type Ledger,
  ledgerOf,
  newestTicket,
  type Records,
  type SharedTask,
} from "./derive.ts";
import { carriedCommits, parentTickets, ticketsNamedBy } from "./links.ts";
import { type LedgerOptions, type QueueView, readRange, type RowRange } from "./read.ts";
import { type ResultRow, resultRow, type Row, type TicketRow, ticketRow } from "./rows.ts";

/** Nobody repairs a task unasked once this many later tickets have a result. */
const STALE_AFTER = 1000;
/** Entries that are read together, and must fit into the reader's cache. */
const PAGE = 250;
const PAIRS_PER_PAGE = PAGE / 2;
/** Up to this many results are cheaper to read than to skip. */
export const NEARBY: number = 3 * CHECKPOINT_EVERY;

/** The tasks that a ledger must have, beside all unfinished ones. It may have others too. */
export interface Selection {
  readonly tickets?: readonly number[] | undefined;
  readonly keys?: readonly string[] | undefined;
  /** Those whose fate depends on this ticket or a later one. */
  readonly from?: number | undefined;
}

export interface Recalled extends Ledger {
  readonly records: Records;
  /** The one that it rests on. */
  readonly checkpoint?: Checkpoint;
}

/** @throws `corrupt-chain` */
export async function readLedger(
  view: QueueView,
  options: LedgerOptions & Selection,
): Promise<Recalled> {
  const head = view.snapshot.checkpointHead;
  try {
    if (head !== undefined && options.from !== 0) {
      return await recall(view, await readCheckpoint(view.queue, head, options.signal), options);
    }
  } catch (error) {
    // A fault of the chains themselves shows again below.
    if (!(error instanceof UnusableCheckpoint) && !isAgentqError(error, "corrupt-chain")) {
      throw error;
    }
  }
  return await derive(view, await readRange(view, 0, options), options);
}

/** What has become of some tickets. Their tasks may lack the tickets and parents before the oldest of them. */
export async function readSince(
  view: QueueView,
  tickets: readonly number[],
  options: LedgerOptions & Pick<Selection, "from">,
): Promise<Ledger> {
  const { next, checkpointHead } = view.snapshot;
  const oldest = Math.min(...tickets);
  if (checkpointHead && next - oldest > NEARBY) {
    return await readLedger(view, { ...options, tickets });
  }
  return await derive(view, await readRange(view, oldest, options), options);
}

/** How many results the ledger's checkpoint does not cover. */
export const resultsBeyond = ({ checkpoint }: Recalled, { next }: Snapshot): number =>
  next - 1 - (checkpoint?.through[0] ?? -1);

async function derive(
  { snapshot }: QueueView,
  { queue, records: rows, first }: RowRange,
  { signal }: LedgerOptions,
): Promise<Recalled> {
  const landed = new Set(rows.results.filter(({ landed }) => landed).map(({ ticket }) => ticket));
  const undecided = rows.tickets.map(({ ticket }) => ticket).filter((ticket) =>
    !landed.has(ticket)
  );
  const { decisions, from } = await readDecisions(queue, snapshot, signal, undecided);
  const records = { ...rows, decisions };
  const tasks = deriveTasks(records);
  for (const task of tasks.filter(({ needs }) => needs === "repair" || needs === "requeue")) {
    if (newestTicket(task) < Math.max(snapshot.next - STALE_AFTER, from)) task.needs = "person";
  }
  return { ...ledgerOf(tasks, first), records };
}

async function recall(
  view: QueueView,
  checkpoint: Checkpoint,
  options: LedgerOptions & Selection,
): Promise<Recalled> {
  const { signal, keys = [], from = Infinity, tickets: named = [] } = options;
  const [through] = checkpoint.through;
  const [range, carried] = await Promise.all([
    readRange(view, Math.min(from, through), options),
    readCarried(view, checkpoint, signal),
  ]);
  await assertMatches(view, checkpoint, range, signal);
  const recent = range.records.tickets.filter(({ ticket }) => ticket > through || ticket >= from);
  const tickets = new Map(recent.map((row) => [row.ticket, row]));
  const results = new Map(range.records.results.map((row) => [row.ticket, row]));
  function add([ticket, result]: Pair): void {
    tickets.set(ticket.ticket, ticket);
    results.set(ticket.ticket, result);
  }
  carried.forEach(add);
  // The checkpoint carries whatever these lead to.
  const complete = new Set(carried.map(([{ ticket }]) => ticket));

  function labelsOf(task: SharedTask): string[] {
    return task.rows.flatMap(({ ticket, shared, follows }) => {
      if (ticket <= through) return complete.has(ticket) ? [] : LABELS.ticket(ticket);
      return [
        // Older versions do not say whether a ticket continues a task.
        ...shared || follows ? [] : [LABELS.id(task.id)],
        ...options.from === undefined ? [] : carriedCommits(task).map(LABELS.commit),
      ];
    });
  }
  const lookUp = openIndex(view.queue, checkpoint, signal);
  const asked = [...named, ...await lookUp(keys.map(LABELS.key))];
  for (;;) {
    const records = {
      ...range.records,
      tickets: [...tickets.values()].sort((a, b) => a.ticket - b.ticket),
      results: [...results.values()],
    };
    const ledger = await derive(view, { ...range, records, first: 0 }, options);
    const revivable = named.flatMap((ticket) => ledger.taskOf(ticket) ?? []).filter(({ state }) =>
      state === "closed"
    );
    const missing = union(
      asked,
      revivable.flatMap(parentTickets),
      ledger.tasks.flatMap(ticketsNamedBy),
      await lookUp(ledger.tasks.flatMap(labelsOf)),
    ).filter((ticket) => ticket <= through && !tickets.has(ticket));
    if (missing.length === 0) return { ...ledger, checkpoint };
    (await readOld(view, missing, signal)).forEach(add);
  }
}

type Pair = readonly [TicketRow, ResultRow];

/** Neighbours share their way through the skip lists, so they are read together. */
async function readOld(
  view: QueueView,
  numbers: readonly number[],
  signal?: AbortSignal,
): Promise<Pair[]> {
  const sorted = numbers.toSorted((a, b) => b - a);
  const pairs: Pair[] = [];
  for (let at = 0; at < sorted.length; at += PAIRS_PER_PAGE) {
    const page = sorted.slice(at, at + PAIRS_PER_PAGE);
    pairs.push(...await Promise.all(page.map((number) => readPair(view, number, signal))));
  }
  return pairs;
}

async function readPair(
  { queue, snapshot }: QueueView,
  number: number,
  signal?: AbortSignal,
): Promise<Pair> {
  const [ticket, result] = await Promise.all([
    queue.chains.find("queue", snapshot.queue!, number, signal),
    findResult(queue, snapshot, number, signal),
  ]);
  return [ticketRow(ticket), resultRow(result!)];
}

async function readCarried(
  { queue }: QueueView,
  { carried }: Checkpoint,
  signal?: AbortSignal,
): Promise<Pair[]> {
  const pairs: Pair[] = [];
  for (let at = 0; at < carried.length; at += PAGE) {
    const page = carried.slice(at, at + PAGE);
    const entries = await queue.chains.read("queue", page.map(({ entry }) => entry), signal);
    for (const [index, { entry: _, ...result }] of page.entries()) {
      if (!entries[index]) throw new UnusableCheckpoint("it carries a genesis commit");
      const row = ticketRow(entries[index]);
      pairs.push([row, {
        ...result,
        oid: row.oid,
        ticket: row.ticket,
        candidate: result.candidate ?? row.candidate,
      }]);
    }
  }
  return pairs;
}

/** @throws {@link UnusableCheckpoint} after a purge, or if a ref was restored from a backup */
async function assertMatches(
  { snapshot }: QueueView,
  { through: [last, ticket, result], decided }: Checkpoint,
  { queue, records }: RowRange,
  signal: AbortSignal | undefined,
): Promise<void> {
  const entryIn = (rows: readonly Row[]): Oid | undefined =>
    rows.find((row) => row.ticket === last)?.oid;
  if (entryIn(records.tickets) !== ticket || entryIn(records.results) !== result) {
    throw new UnusableCheckpoint("it covers other entries");
  }
  if (decided === undefined) return;
  const { decisions } = await readDecisions(queue, snapshot, signal, [decided]);
  if (!decisions.some((one) => one.ticket === decided)) {
    throw new UnusableCheckpoint("it rests on a lost decision");
  }
}
