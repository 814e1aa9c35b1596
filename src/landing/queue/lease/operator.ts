/** Cancel, pause and resume. Each appends an entry to the `lock` chain. */
import { Buffer } from "node:buffer";
import { spell } from "../../../advice/spell.ts";
import type { Clock } from "../../../platform/clock.ts";
import { AgentqError } from "../../../errors.ts";
import { parseCommitLinks } from "../../../git/objects/commit.ts";
import type { Oid } from "../../../git/types.ts";
import { numberOf, type ResultEntry } from "../chain/chain.ts";
import { type Control, isAnnounced, pushLockEntry, readControl, settled } from "./control.ts";
import type { Paused } from "../chain/messages.ts";
import { afterPush, foundAfterStop, type PushRequest, toFindOut } from "../chain/push.ts";
import { createRetry, PATIENCE_MS } from "../chain/push-retry.ts";
import { type Queue, readSnapshot, type Snapshot, unknownTicket } from "../chain/snapshot.ts";
import { findResult, hasResult } from "../chain/early.ts";
import { holderOf } from "./held-lock.ts";

export interface ControlOptions {
  readonly clock: Clock;
  /** The caller's participant id. */
  readonly by: string;
  readonly signal?: AbortSignal;
  /** Updates of other refs, for the same atomic push. It is asked again after each lost race. */
  readonly along?: ((snapshot: Snapshot) => Promise<PushRequest | null>) | undefined;
}

/**
 * Appends a lock entry with the same holder and a new control state. `change` is called again after each lost
 * race, and returns null if there is nothing to change.
 */
async function changeControl(
  queue: Queue,
  snapshot: Snapshot,
  options: ControlOptions,
  what: string,
  change: (control: Control, snapshot: Snapshot) => Promise<Control | null> | Control | null,
): Promise<Snapshot> {
  const { clock, by, signal } = options;
  const retry = createRetry(clock, {
    what,
    start: snapshot.lockHead,
    patience: PATIENCE_MS,
  });
  for (;;) {
    const before = await readControl(queue, snapshot.lock, signal);
    const wanted = await change(before, snapshot);
    if (wanted === null) return snapshot;
    const control = settled(wanted, snapshot.next - 1);
    const entry = { holder: holderOf(snapshot.lock), by, at: clock.wall(), control };
    const more = { ...await options.along?.(snapshot), signal };
    const { pushed, made } = await pushLockEntry(queue, snapshot.lockHead, entry, more);
    if (pushed.status === "won") {
      await queue.chains.remember("lock", made);
      return snapshot;
    }
    const old = snapshot.lockHead;
    /** Whether our entry is in the lock chain. */
    const wasApplied = async (now: Snapshot, signal?: AbortSignal): Promise<boolean> => {
      for (let at = now.lock; at !== null && at.oid !== old;) {
        if (at.oid === made.oid) return true;
        at = await queue.chains.before("lock", at, signal);
      }
      return false;
    };
    if (pushed.status === "unknown" && signal?.aborted) {
      return await foundAfterStop(what, async (asking) => {
        const now = await readSnapshot(queue, asking);
        return await wasApplied(now, asking) ? now : null;
      });
    }
    snapshot = await readSnapshot(queue, signal).catch((error) => {
      throw afterPush(what, pushed, error);
    });
    if (pushed.status === "unknown" && await wasApplied(snapshot, signal)) return snapshot;
    await retry.again(snapshot.lockHead, pushed, signal);
  }
}

/** `announced` means that the host is landing the ticket already. A ticket that has a result keeps it. */
type CancelOutcome = "cancelled" | "announced" | ResultEntry;

export interface Cancellation {
  readonly outcomes: Map<number, CancelOutcome>;
  /** False if no ticket needed a lock entry. The updates of `along` are then still to be made. */
  readonly hasPushed: boolean;
  /** The queue afterwards. */
  readonly snapshot: Snapshot;
}

/** Cancels the tickets with one lock entry. @throws `ticket-unknown` */
export async function requestCancels(
  queue: Queue,
  snapshot: Snapshot,
  tickets: readonly number[],
  options: ControlOptions,
): Promise<Cancellation> {
  let late: number[] = [];
  let hasPushed = false;
  const last = await changeControl(queue, snapshot, options, "cancel", (control, now) => {
    const unknown = tickets.find((ticket) => ticket > numberOf(now.queue));
    if (unknown !== undefined) throw unknownTicket(unknown, now);
    late = tickets.filter((ticket) => isAnnounced(control, ticket));
    const added = tickets.filter((ticket) =>
      !late.includes(ticket) && !hasResult(now, ticket) && !control.cancelled.includes(ticket)
    );
    hasPushed = added.length > 0;
    if (!hasPushed) return null;
    return { ...control, cancelled: [...control.cancelled, ...added].sort((a, b) => a - b) };
  });
  // A partial ref update may have recorded a result just as we pushed our entry. No later push can land the ticket,
  // so one more read is enough.
  const signal = toFindOut(options.signal);
  const isDecided = tickets.every((ticket) => hasResult(last, ticket));
  const after = isDecided ? last : await readSnapshot(queue, signal);
  const outcomes = new Map<number, CancelOutcome>();
  for (const ticket of tickets) {
    const result = await findResult(queue, after, ticket, signal);
    outcomes.set(ticket, result ?? (late.includes(ticket) ? "announced" : "cancelled"));
  }
  return { outcomes, hasPushed, snapshot: after };
}

/**
 * Whether an interrupted landing or a manual push already put the ticket on the branch. It is then too late to
 * cancel, and the next lander records it as landed.
 */
export async function isOnBranch(
  queue: Queue,
  snapshot: Snapshot,
  ticket: number,
  signal?: AbortSignal,
): Promise<boolean> {
  const { tip } = snapshot;
  if (hasResult(snapshot, ticket) || snapshot.unacked === 0 || tip === null) return false;
  const control = await readControl(queue, snapshot.lock, signal);
  if (control.cancelled.includes(ticket)) return false;
  const { published, announced = [] } = control;
  const moved = announced.find(({ commit }) => commit === tip);
  if (moved?.results.some((result) => result.ticket === ticket && result.landed)) return true;
  const steps = published?.landed === tip ? [...published.earlier ?? [], published] : [];
  if (steps.some((step) => step.ticket === ticket)) return true;
  if (ticket !== snapshot.next) return false;
  const entry = await queue.chains.find("queue", snapshot.queue!, ticket, signal);
  const { candidate, agentq } = entry.message;
  if (tip === candidate) return agentq?.tip !== tip && snapshot.done?.message.landed !== tip;
  const commit = (await queue.origin.readCommits([tip], signal)).get(tip);
  if (commit === undefined) return false;
  const trailers = `\nAgentq-Ticket: ${ticket}\nAgentq-Candidate: ${candidate}\n`;
  return parseCommitLinks(commit, tip).parents[1] === candidate ||
    Buffer.from(commit).includes(trailers);
}

const MAX_REASON_BYTES = 4096;

/** Pauses landing; submissions are still accepted. @throws `usage` for a reason that is too long */
export async function pauseQueue(
  queue: Queue,
  snapshot: Snapshot,
  reason: string | null,
  options: ControlOptions & {
    readonly allowUrgent?: boolean;
    /** Who pauses, if a name is known. */
    readonly person?: string;
  },
): Promise<Paused> {
  // Every lock entry repeats the reason.
  if (Buffer.byteLength(reason ?? "") > MAX_REASON_BYTES) {
    throw new AgentqError("usage", `the reason is longer than ${MAX_REASON_BYTES} bytes`, {
      hint: "Use a shorter reason.",
    });
  }
  const paused: Paused = {
    by: options.person ?? options.by,
    reason,
    ...(options.allowUrgent && { allowUrgent: true }),
  };
  await changeControl(queue, snapshot, options, "pause", (control) => ({ ...control, paused }));
  return paused;
}

/**
 * Lifts a pause. With `acceptTip`, also accepts a branch that lost its last landed commit.
 * @throws `tip-moved` if the branch is not at the accepted tip
 */
export async function resumeQueue(
  queue: Queue,
  snapshot: Snapshot,
  acceptTip: Oid | null,
  options: ControlOptions,
): Promise<void> {
  await changeControl(queue, snapshot, options, "resume", (control, now) => {
    if (acceptTip !== null && now.tip !== acceptTip) {
      throw new AgentqError(
        "tip-moved",
        now.tip === null
          ? `there is no branch ${JSON.stringify(queue.names.branchName)} in the origin`
          : `branch ${
            JSON.stringify(queue.names.branchName)
          } is at ${now.tip}, not at ${acceptTip}`,
        {
          ...(now.tip === null && {
            hint: `Push the branch first, then run ${
              spell("resume", { acceptTip: "OID" }, queue.flags)
            } with its commit id.`,
          }),
          details: { tip: now.tip, acceptTip },
        },
      );
    }
    if (acceptTip === null) return control.paused === null ? null : { ...control, paused: null };
    // Confirm every result so far: none is rolled forward, and any later one postdates the acceptance.
    const confirmed = now.next === 0 ? null : now.next - 1;
    const announced = control.announced?.filter(({ results }) =>
      !hasResult(now, results.at(-1)!.ticket)
    );
    const known = control.acceptedTip === acceptTip && control.confirmed === confirmed &&
      announced?.length === control.announced?.length;
    if (known && control.paused === null) return null;
    return { ...control, paused: null, acceptedTip: acceptTip, confirmed, announced };
  });
}
