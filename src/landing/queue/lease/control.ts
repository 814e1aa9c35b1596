/**
 * The control state (pauses, cancellations and accepted rewinds), stored in the `lock` chain by operator.ts.
 *
 * Every landing push is conditional on the lock's head, so a new entry fails a landing in progress. Its lander
 * still holds the lock: it rereads, adopts the new head and obeys. Each agentq entry repeats the whole control
 * state, so readers need only the head.
 */
import type { ObjectFormat, Oid } from "../../../git/types.ts";
import type { LockEntry } from "../chain/chain.ts";
import { chainCommit, type NewCommit } from "../chain/chain-commit.ts";
import type { Announcement, Restriction } from "../chain/message-schemas.ts";
import { type Lock, NO_TIP, type Paused } from "../chain/messages.ts";
import { type Pushed, pushOnce, type PushRequest } from "../chain/push.ts";
import type { Queue } from "../chain/snapshot.ts";

/** The lock chain's state, apart from its holder. */
export interface Control {
  readonly paused: Paused | null;
  /** Tickets to cancel when they reach the front, ascending. */
  readonly cancelled: readonly number[];
  /** Tickets that were refused before their turn. A holder that has not read those results must not land them. */
  readonly refused?: readonly number[];
  /** A tip the operator accepted although it lacks the last landed commit. */
  readonly acceptedTip: Oid | null;
  /** The newest ticket whose result and branch update were both seen. */
  readonly confirmed: number | null;
  /** What the last publishing push published. */
  readonly published: (PublishedStep & { readonly earlier?: PublishedStep[] }) | null;
  /** Moves of the branch by the host or for an urgent ticket, until they are seen with their results. */
  readonly announced?: readonly Announcement[];
  /** Where the holder last saw the branch (zeros if missing), before any later publication. */
  readonly tip: Oid | null;
  /** How often the checks of a ticket could not be run. */
  readonly failures: { readonly ticket: number; readonly count: number } | null;
  /** How often the origin rejected a ticket's publication, and its last message. */
  readonly refusals: Refusals | null;
  /** Set while the origin is known to let only some machines move the branch. */
  readonly restriction?: Restriction | undefined;
  /** The sites that have last moved the branch in a parallel queue, newest first. */
  readonly landers?: readonly string[] | undefined;
  /** How many landers stopped responding while this ticket was next. */
  readonly deaths: { readonly ticket: number; readonly count: number } | null;
  /** The holder's lease ttl in milliseconds. */
  readonly ttl?: number | undefined;
  /** In a serial queue, the run that a holder last saw in progress, at wall time `at`. It may outlive the holder. */
  readonly running?: NonNullable<Lock["agentq"]>["running"];
}

export type PublishedStep = { readonly ticket: number; readonly tip: Oid; readonly landed: Oid };

export interface Refusals {
  readonly ticket: number;
  readonly count: number;
  /** The origin's message, truncated but not sanitised. Escape it before printing. */
  readonly why: string;
}

export const NO_CONTROL: Control = {
  paused: null,
  cancelled: [],
  acceptedTip: null,
  confirmed: null,
  published: null,
  tip: null,
  failures: null,
  refusals: null,
  deaths: null,
};

/** Carries announcements in a queue that has published nothing. It matches no commit. */
const NO_STEP: PublishedStep = { ticket: 0, tip: NO_TIP, landed: NO_TIP };

/** Whether the host has been asked to land the ticket, which cannot be withdrawn. */
export function isAnnounced({ announced = [] }: Control, ticket: number): boolean {
  return announced.some(({ byHost, results }) =>
    byHost && results.some((result) => result.ticket === ticket && result.landed)
  );
}

/** How many entries of other clients are searched for the control state. */
const FOREIGN_ENTRIES = 256;

/** The control state of the newest agentq entry at or before `head`. */
export async function readControl(
  queue: Queue,
  head: LockEntry | null,
  signal?: AbortSignal,
): Promise<Control> {
  let at = head;
  for (let back = 0; at !== null && back < FOREIGN_ENTRIES; back++) {
    const ours = at.message.agentq;
    if (ours) {
      const { announced, ...published }: NonNullable<typeof ours.published> = ours.published ??
        NO_STEP;
      return {
        paused: ours.paused,
        cancelled: ours.cancelled,
        ...(ours.refused && { refused: ours.refused }),
        acceptedTip: ours.acceptedTip,
        confirmed: ours.confirmed ?? null,
        published: published.landed === NO_TIP ? null : published,
        ...(announced && { announced }),
        tip: ours.tip ?? null,
        failures: ours.failures ?? null,
        refusals: ours.refusals ?? null,
        ...(ours.restriction && { restriction: ours.restriction }),
        ...(ours.landers && { landers: ours.landers }),
        deaths: ours.deaths ?? null,
        ...(at === head && ours.ttl !== undefined && { ttl: ours.ttl }),
        ...(ours.running && { running: ours.running }),
      };
    }
    at = await queue.chains.before("lock", at, signal);
  }
  return NO_CONTROL;
}

export interface NewLockEntry {
  readonly holder: string | null;
  readonly by: string;
  readonly at: number;
  readonly control: Control;
}

/** Appends an entry to the lock chain, leased on `head`, in one push with the updates of `more`. */
export async function pushLockEntry(
  queue: Queue,
  head: Oid | null,
  entry: NewLockEntry,
  more: Partial<PushRequest> = {},
): Promise<{ pushed: Pushed; made: NewCommit }> {
  const made = await lockCommit(head, entry, queue.format);
  const updates = [...more.updates ?? [], { ref: queue.names.lock, old: head, new: made.oid }];
  const commits = [...more.commits ?? [], made];
  return { pushed: await pushOnce(queue, { ...more, updates, commits }), made };
}

/** The commit of a lock entry after `head`. `format` must be given if `head` may be null. */
export function lockCommit(
  head: Oid | null,
  entry: NewLockEntry,
  format?: ObjectFormat,
): Promise<NewCommit> {
  const { published, announced } = entry.control;
  const message: Lock = {
    kind: "lock",
    holder: entry.holder,
    by: entry.by,
    at: Math.floor(entry.at),
    agentq: {
      v: 1,
      paused: entry.control.paused,
      cancelled: [...entry.control.cancelled],
      ...(entry.control.refused?.length && { refused: [...entry.control.refused] }),
      acceptedTip: entry.control.acceptedTip,
      confirmed: entry.control.confirmed,
      published: announced?.length
        ? { ...published ?? NO_STEP, announced: [...announced] }
        : published,
      tip: entry.control.tip,
      failures: entry.control.failures ? { ...entry.control.failures } : null,
      ...(entry.control.refusals && { refusals: { ...entry.control.refusals } }),
      ...(entry.control.restriction && { restriction: entry.control.restriction }),
      ...(entry.control.landers && { landers: [...entry.control.landers] }),
      deaths: entry.control.deaths ? { ...entry.control.deaths } : null,
      ...(entry.holder !== null && entry.control.ttl && { ttl: Math.ceil(entry.control.ttl) }),
      ...(entry.control.running && { running: entry.control.running }),
    },
  };
  return chainCommit(head === null ? [] : [head], message, entry.at / 1000, format);
}

/** Removes the tickets up to `done`, which have results, from the control state. */
export function settled(control: Control, done: number): Control {
  return {
    ...control,
    cancelled: control.cancelled.filter((ticket) => ticket > done),
    ...(control.refused && { refused: control.refused.filter((ticket) => ticket > done) }),
    failures: control.failures && control.failures.ticket > done ? control.failures : null,
    refusals: control.refusals && control.refusals.ticket > done ? control.refusals : null,
    deaths: control.deaths && control.deaths.ticket > done ? control.deaths : null,
    ...(control.running && control.running.last <= done && { running: null }),
  };
}
