/**
 * An in-memory queue. Messages are ordered by a sequence number, assigned when they join the back of the queue. A
 * message that returns to its old position goes into `returned`, which stays short. All others are appended to `fresh`.
 */
import { Buffer } from "node:buffer";
import type { DeadLetter, Stamp } from "../contract.ts";
import { stampOf } from "../stamp.ts";

/** The part of a message that does not change while it is in the queue. */
export interface Content extends Stamp {
  readonly id: string;
  readonly data: Uint8Array;
}

export interface Entry extends Content {
  seq: number;
  attempts: number;
  gone: boolean;
  /** When a delayed message is due, in Unix milliseconds. */
  readonly dueAt?: number;
}

export interface Claim {
  readonly entry: Entry;
  readonly lease: string;
  readonly owner: string;
  grantedBoot: number;
  grantedWall: number;
  lengthMs: number;
}

export interface Queue {
  /** Sorted by `seq`. Entries before `head`, and those marked `gone`, are no longer pending. */
  fresh: Entry[];
  head: number;
  returned: Entry[];
  /** Sorted by `dueAt`, then `seq`. These entries are also in `pending`, unless they are `gone`. */
  delayed?: Entry[];
  readonly pending: Map<string, Entry>;
  readonly processing: Map<string, Claim>;
  readonly failed: Map<string, DeadLetter>;
}

let sequence = 0;

/** Returns the next sequence number. All queues share the sequence. */
export function nextNumber(): number {
  return ++sequence;
}

export function newQueue(): Queue {
  return {
    fresh: [],
    head: 0,
    returned: [],
    pending: new Map(),
    processing: new Map(),
    failed: new Map(),
  };
}

/** Removes all pending and processing messages. Dead letters are kept. */
export function empty(queue: Queue): void {
  queue.fresh = [];
  queue.head = 0;
  queue.returned = [];
  queue.delayed = [];
  queue.pending.clear();
  queue.processing.clear();
}

/** Adds a message to the back of the queue, replacing any pending message with the same id. */
export function append(
  queue: Queue,
  content: Content,
  attempts: number,
  dueAt: number | null = null,
): void {
  const { id, data } = content;
  const replaced = queue.pending.get(id);
  if (replaced) replaced.gone = true;
  const entry: Entry = {
    id,
    data,
    ...stampOf(content),
    seq: nextNumber(),
    attempts,
    gone: false,
    ...(dueAt !== null && { dueAt }),
  };
  if (dueAt === null) queue.fresh.push(entry);
  else (queue.delayed ??= []).splice(countDue(queue, dueAt), 0, entry);
  queue.pending.set(id, entry);
}

/** How many delayed entries are due at `time`. */
function countDue({ delayed = [] }: Queue, time: number): number {
  let low = 0;
  for (let high = delayed.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (delayed[middle]!.dueAt! <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Moves the due messages to the back of the queue. */
export function promoteDue(queue: Queue, now: number): void {
  for (const entry of queue.delayed?.splice(0, countDue(queue, now)) ?? []) {
    if (!entry.gone) append(queue, entry, entry.attempts);
  }
}

/** The earliest due message that could be delivered. */
export function nextDue(queue: Queue, now: number): Entry | undefined {
  const entry = queue.delayed?.find(({ id, gone }) => !gone && !queue.processing.has(id));
  return entry && entry.dueAt! <= now ? entry : undefined;
}

/** Returns a message to its old position, unless a newer message with the same id is pending. */
export function giveBack(queue: Queue, entry: Entry): "pending" | "superseded" {
  if (queue.pending.has(entry.id)) return "superseded";
  // Copy the entry, because the original may still be in `fresh`, marked `gone`, behind a blocked entry.
  const back = { ...entry, gone: false };
  queue.pending.set(back.id, back);
  let at = queue.returned.length;
  while (at > 0 && queue.returned[at - 1]!.seq > back.seq) at--;
  queue.returned.splice(at, 0, back);
  return "pending";
}

/** Copies bytes. `slice` is not used, because on a Buffer it returns a view. */
export function copy(data: Uint8Array): Uint8Array {
  return Buffer.from(data);
}

/** The oldest pending entries whose id isn't being processed, without taking them. */
export function nextPending(queue: Queue, count: number): Entry[] {
  const next: Entry[] = [];
  let [old, fresh] = [0, queue.head];
  while (next.length < count) {
    const a = queue.returned[old];
    const b = queue.fresh[fresh];
    const entry = a && (!b || a.seq < b.seq) ? a : b;
    if (entry === undefined) break;
    entry === a ? old++ : fresh++;
    if (!entry.gone && !queue.processing.has(entry.id)) next.push(entry);
  }
  return next;
}

/** Drops entries that are marked `gone`, in amortized constant time per entry. */
export function sweep(queue: Queue): void {
  queue.returned = queue.returned.filter((entry) => !entry.gone);
  while (queue.fresh[queue.head]?.gone) queue.head++;
  if (queue.head > 1024 && queue.head * 2 > queue.fresh.length) {
    queue.fresh = queue.fresh.slice(queue.head);
    queue.head = 0;
  }
}
