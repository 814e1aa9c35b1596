/**
 * Builds the view from a snapshot, the state directory and the clock. It reads no more than a decision can use.
 * It changes no ref, no run and nothing on the host. It only fills caches, such as `session.seen`.
 */
import { isAgentqError } from "../../../errors.ts";
import { throwIfAborted } from "../../../platform/clock.ts";
import { numberOf } from "../../queue/chain/chain.ts";
import { hasResult, newestResult } from "../../queue/chain/early.ts";
import type { Queue, Snapshot } from "../../queue/chain/snapshot.ts";
import { unfinishedPublication } from "../../queue/lease/branch-state.ts";
import { type Control, readControl } from "../../queue/lease/control.ts";
import { holderOf } from "../../queue/lease/held-lock.ts";
import type { FailureWatch } from "../train/watch-failure.ts";
import type { Stop } from "./lander-options.ts";
import { observeBranch } from "./observe-branch.ts";
import { urgentTickets } from "./observe-tickets.ts";
import { lanesOf, observeRuns, observeWork } from "./observe-work.ts";
import { createSession, openTools, type Session } from "./session.ts";
import type { View, Work } from "./view.ts";
import { isThrottled } from "../../queue/chain/throttling.ts";

/** A waiter reads the settings once the lock has been silent for this many milliseconds. */
const READ_SETTINGS_MS = 5000;

/** @param now the wall time just before `snapshot` was read */
export async function observe(
  session: Session,
  snapshot: Snapshot,
  lock: View["lock"],
  now: number,
  signal: AbortSignal,
): Promise<View> {
  const first = await observeControl(session, snapshot, lock, now, signal);
  const view = await observeQueue(session, first, signal);
  if (view.work) return { ...view, spentRuns: view.work.spentRuns };
  if (session.tools === null) return view;
  return { ...view, spentRuns: (await observeRuns(session, snapshot, signal)).spent };
}

export type SeenTrain = Parameters<FailureWatch["see"]>;

/** What `onTrain` receives. */
export function seenTrain({ queue, tools }: Session, snapshot: Snapshot, work: Work): SeenTrain {
  const { board, workspace } = tools!;
  const hasOneMachine = work.mode !== "shared" || work.machine.isAlone;
  return [work.train, board, { chains: queue.chains, snapshot, workspace }, hasOneMachine];
}

/** The train as a waiter would see it now, for a caller that lands nothing. Null if only the lock holder can see it. */
export async function lookAtTrain(
  queue: Queue,
  snapshot: Snapshot,
  options: Session["options"],
): Promise<SeenTrain | null> {
  const { clock, signal } = options;
  const session = createSession(queue, options);
  const holder = holderOf(snapshot.lock);
  const lock: View["lock"] = holder === null ? { state: "free" } : { state: "taken", holder };
  const view = await observeControl(session, snapshot, lock, clock.wall(), signal);
  const work = view.end ? null : await observeWork(session, view, signal);
  return work && seenTrain(session, snapshot, work);
}

/** The view of a process that only wants to start its own run, and so takes no lock to find out whether it may. */
export async function observeAhead(
  session: Session,
  snapshot: Snapshot,
  lock: View["lock"],
  signal: AbortSignal,
): Promise<View> {
  const view = await observeControl(session, snapshot, lock, session.options.clock.wall(), signal);
  if (lock.state === "ours") return await observeQueue(session, view, signal);
  if (view.end || unfinishedPublication(snapshot, view.control)) return view;
  return { ...view, work: await observeWork(session, view, signal) };
}

/** The view without the branch and the work. */
async function observeControl(
  session: Session,
  snapshot: Snapshot,
  lock: View["lock"],
  now: number,
  signal: AbortSignal,
): Promise<View> {
  const { queue, seat, createdAt, options: { clock, ttl, attempts, until } } = session;
  const control = seat.held()?.control() ?? await readControl(queue, snapshot.lock, signal);
  const end = await endOf(session, snapshot, control, signal);
  return {
    ...{ snapshot, control, lock, createdAt, now, ttl, attempts, end, own: until },
    isYielding: clock.monotonic() < session.yieldUntil,
    isThrottled: isThrottled(queue),
    rejected: session.tenure.rejected,
    declined: session.tenure.declined,
    isRejectionCounted: session.tenure.isRejectionCounted,
    spentRuns: [],
    branch: null,
    work: null,
  };
}

/** Adds the branch and the work, as far as a decision can use them. */
async function observeQueue(session: Session, view: View, signal: AbortSignal): Promise<View> {
  const { snapshot, lock, control, end } = view;
  const isPaused = end?.why === "paused";
  // A pause cannot stop a move that the host was asked for, so that is finished first.
  const isAsked = control.announced?.some(({ byHost }) => byHost) === true;
  if (end && (isPaused ? !isAsked : lock.state !== "ours" && !session.examinesBranch)) return view;
  if (lock.state !== "ours" && !end && !await worksWithoutLock(session, view)) return view;
  // Whoever holds the lock for these tickets will meet the same error, and decides what it means.
  const workIfReadable = () =>
    observeWork(session, view, signal).catch((error) => {
      throwIfAborted(signal);
      return isAgentqError(error) ? null : Promise.reject(error);
    });
  if (lock.state === "taken") {
    return end || unfinishedPublication(snapshot, control)
      ? view
      : { ...view, work: await workIfReadable() };
  }
  const branch = await observeBranch(session, view, signal);
  if (isPaused && branch.state === "behind") return view;
  if (branch.state !== "sound" || branch.unrecorded.length > 0) return { ...view, branch };
  const current = { ...view, control: { ...control, announced: branch.announced } };
  if (!end) return { ...view, branch, work: await observeWork(session, current, signal) };
  // A holder that is done still removes what it has staged, and publishes what has been decided meanwhile.
  const hasMore = session.host || session.seen?.mode === "shared" && snapshot.unacked > 0;
  return { ...view, branch, work: hasMore ? await workIfReadable() : null };
}

async function endOf(
  session: Session,
  snapshot: Snapshot,
  control: Control,
  signal: AbortSignal,
): Promise<Stop | null> {
  const { until, max = Infinity } = session.options;
  const unfinished = unfinishedPublication(snapshot, control) ? newestResult(snapshot) : null;
  if (until !== undefined && hasResult(snapshot, until)) {
    // A push that lands several tickets may have recorded them all without moving the branch.
    const isIncluded = numberOf(unfinished) === until || unfinished?.message.agentq?.from;
    if (!isIncluded) return { why: "until" };
  }
  if (!unfinished && session.results >= max) return { why: "max" };
  if (!unfinished && snapshot.unacked === 0) return { why: "idle" };
  if (!control.paused) return null;
  const { by, reason, allowUrgent } = control.paused;
  const hasUrgent = allowUrgent &&
    (unfinished?.message.agentq?.urgent ||
      (await urgentTickets(session, snapshot, control, signal)).length > 0);
  return hasUrgent ? null : { why: "paused", by, reason };
}

/**
 * Only a parallel queue moves its lanes, so the waiters of a serial queue merge nothing. One that could take
 * the lock looks first only if it may be of no use. Otherwise the lock counts a merge that kills it.
 */
async function worksWithoutLock(
  session: Session,
  { snapshot, control, lock }: View,
): Promise<boolean> {
  const { seen, front } = session;
  if (seen?.mode === "shared" || lanesOf(snapshot) !== (seen?.lanes ?? "")) return true;
  // The holder of a lone ticket posts no claim, so only the settings say whether the queue is parallel.
  if (lock.state === "taken") return seen === null && (lock.silentMs ?? 0) >= READ_SETTINGS_MS;
  // A cancelled ticket needs no merge, and the push of its result can take the lock.
  if (lock.state === "free" && control.cancelled.includes(snapshot.next)) return true;
  const hasLooked = front?.next === snapshot.next && front.tip === snapshot.tip;
  return hasLooked || !(await openTools(session)).workspace.runner.hasFreeSlot();
}
