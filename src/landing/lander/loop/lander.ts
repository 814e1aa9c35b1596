/**
 * The loop of every process that waits for the queue or lands it.
 *
 *     read the refs ─▶ observe ─▶ View ─▶ decide ─▶ Action[] ─▶ perform ─┐
 *          ▲              ▲                                               │
 *          └── sleep ─────┴───────────────────────────────────────────────┘
 *
 * Whatever happened to a push, it is correct to read the refs and decide again. If the lock is lost at
 * any time, the step is abandoned and nothing more is published.
 */
import { type AgentqError, isAgentqError } from "../../../errors.ts";
import { throwIfAborted } from "../../../platform/clock.ts";
import { CHECKPOINT_EVERY } from "../../queue/chain/names.ts";
import { isRefusedForNow, mayPass } from "../../queue/chain/passing-refusal.ts";
import type { Queue, Snapshot } from "../../queue/chain/snapshot.ts";
import { numberOf } from "../../queue/chain/chain.ts";
import { describeMove } from "./base-moved.ts";
import { decide } from "./decide.ts";
import { startAhead } from "./head-start.ts";
import { leave } from "./leave.ts";
import {
  anything,
  hasLoneVerdict,
  isDone,
  publishesPass,
  releaseAndRead,
  startsRun,
} from "./lone-ticket.ts";
import { observe, seenTrain } from "./observe.ts";
import { createPatience, isUnattended } from "./patience.ts";
import { perform } from "./perform.ts";
import * as polling from "./polling.ts";
import { describeTurn, shownTurn } from "./progress.ts";
import { ordersOf, prepareRepeat } from "./publish.ts";
import { refuseEarly } from "./early/refuse.ts";
import { createSession, release, type Session } from "./session.ts";
import type { Action, Next, Turn, Work } from "./view.ts";
import { notNow } from "./with-lock.ts";

export interface Caller {
  /** Sees each snapshot first. Returns false to wait for the next one. */
  onSnapshot(snapshot: Snapshot): Promise<boolean>;
  /** Whether the call returns at this turn, or sleeps and goes on. */
  endsAt(turn: Turn): boolean;
}

/** Sleeps, in milliseconds: the shortest while nothing is due on a network origin, and the longest of a holder. */
const CALM_MS = 5000;
const HOLDER_MS = 4500;

/** @throws `branch-rewound`, `push-refused`, `corrupt-chain`, and errors of the machine or the transport */
export async function runLander(
  queue: Queue,
  first: Snapshot | null,
  given: Session["options"],
  caller: Caller,
): Promise<{ turn: Turn; snapshot: Snapshot }> {
  let said = "";
  const options = {
    ...given,
    onProgress: (text: string, shown?: string) =>
      text !== said && given.onProgress?.(said = text, shown),
  };
  const { clock, signal, watch, until } = options;
  const session = createSession(queue, options);
  const { isTransient, isOutage, isRefusal, isOutOfSpace, isBadReply } = polling;
  const errors = polling.createRetryPolicy(
    options,
    (error): error is AgentqError =>
      isTransient(error) ||
      watch === true &&
        (isOutage(error) || isRefusal(error) || isOutOfSpace(error) || isBadReply(error)),
    // The host's API can be down while its git server answers.
    (error) => watch === true && session.seen?.mode === "hosted" && isOutage(error),
  );
  // A watching lander must survive an outage. Each failed read restarts the interrupted step's time for retries.
  const patience = createPatience(options);
  const restart = () => [errors, patience].forEach((policy) => policy.reset());
  const read = polling.createReader(
    options,
    session.seat.read,
    watch ? restart : undefined,
  );
  const pace = polling.createPace(queue, options);

  /** Prepares the next step after a failed one, and returns the pause before it. @throws the error, if it is final */
  async function recover(error: unknown, snapshot: Snapshot): Promise<number> {
    if (mayPass(error) && !isOutage(error)) {
      const isForNow: boolean = isRefusedForNow(error);
      // If the refs can be read between two failed logins, the credential probably lacks a permission.
      const isDenied = !isForNow && patience.pending() !== null && !isUnattended(options);
      const pause = isDenied ? null : patience.pauseAfter(error);
      // Another lander may have a valid token, but it would fare no better with a read-only origin.
      if (isForNow && pause !== null) await prepareRepeat(session);
      else await release(session);
      if (pause !== null) return pause;
      if (!watch || !isRejection(error)) throw error;
    }
    await release(session);
    if (!watch || !isRejection(error)) return errors.retry(error) || pace(snapshot);
    (options.onWarning ?? options.onProgress)(`${error.message}; trying again`);
    return options.ttl / 4;
  }

  for (const line of await options.headStart?.() ?? []) options.onProgress(...line);
  // A lone ticket's run starts before the next read, unless that read costs no round trip.
  const expected = first === null && queue.chains.isRemote() &&
    await options.reservation?.expected();
  let snapshot = expected || first;
  /** Set if the next step goes on without reading the refs. */
  let mayDo = expected ? startsRun : snapshot && anything;
  let resultsSeen = 0;
  let front = snapshot?.next;
  const noteProgress = watchForCheckpoint(session);
  try {
    for (;;) {
      const [now, isAllowed] = [clock.wall(), mayDo ?? anything];
      if (snapshot === null || mayDo === null) {
        snapshot = isDone(session, snapshot) ? await releaseAndRead(session, read) : await read();
      }
      mayDo = null;
      noteProgress(snapshot);
      if (snapshot.next !== front) patience.reset();
      front = snapshot.next;
      try {
        // Whoever publishes a result answers the tickets that it dooms.
        if (session.results > resultsSeen && options.max === undefined) {
          resultsSeen = session.results;
          snapshot = await refuseEarly(session, snapshot);
        }
        const next = await caller.onSnapshot(snapshot)
          ? await step(session, snapshot, now, isAllowed)
          : null;
        if (next === "read") continue;
        patience.reset();
        if (next && caller.endsAt(next.turn)) return { turn: next.turn, snapshot };
        const text = next && describeTurn(next.turn, snapshot, until ?? null);
        if (text) options.onProgress(text, shownTurn(next.turn, snapshot, until ?? null));
        errors.reset();
        await sleep(session, snapshot, next, pace(snapshot, session.seat.held() ? 0 : until));
        if (hasLoneVerdict(session, snapshot)) mayDo = publishesPass;
      } catch (error) {
        await clock.sleep(await recover(error, snapshot), signal);
      }
    }
  } finally {
    await Promise.all([release(session), snapshot && leave(session, snapshot)]);
  }
}

/** Whether the origin has rejected a ticket's publication, as opposed to a push to the queue's own refs. */
const isRejection = (error: unknown): error is AgentqError =>
  isAgentqError(error, "push-refused") && error.details?.refused !== undefined;

/** Returns a function that takes each new snapshot. */
function watchForCheckpoint(session: Session): (snapshot: Snapshot) => void {
  let before = { period: Infinity, results: 0 };
  return ({ next }) => {
    const now = { period: Math.floor(next / CHECKPOINT_EVERY), results: session.results };
    if (now.period > before.period && now.results > before.results) {
      session.options.onCheckpointDue?.();
    }
    before = now;
  };
}

/**
 * Observes, decides and performs until the refs have to be read again.
 * @param isAllowed any other action needs a newer snapshot
 */
async function step(
  session: Session,
  snapshot: Snapshot,
  now: number,
  isAllowed: (action: Action) => boolean,
): Promise<Exclude<Next, Snapshot>> {
  for (;;) {
    const lock = await session.seat.look(snapshot);
    const next = await whileValid(session, async (signal) => {
      const view = await observe(session, snapshot, lock, now, signal);
      if (view.work) {
        rememberFront(session, view.work);
        session.seat.held()?.setShared(view.work.mode === "shared");
        await session.options.onTrain?.(...seenTrain(session, snapshot, view.work));
      }
      let next: Next = snapshot;
      for (const action of decide(view)) {
        if (!isAllowed(action)) return "read";
        const { clock, settlesAt = -Infinity } = session.options;
        if (clock.monotonic() < settlesAt && holdsOthersUp(action)) {
          await startAhead(session, snapshot, { isLeft: true }, signal);
          return notNow("the waiter is starting", Math.max(0, settlesAt - clock.monotonic()));
        }
        if (action.do !== "sleep") session.options.onAction?.(view, action);
        next = await perform(session, { ...view, snapshot: next }, action, signal);
        if (next === "read" || "do" in next) break;
      }
      if (next !== "read" && "do" in next) session.options.onAction?.(view, next);
      return next;
    });
    if (next === "read" || "do" in next) return next;
    snapshot = next;
  }
}

/** What others would have to wait for if this process ended now. A publication is over with its push. */
const holdsOthersUp = (action: Action): boolean =>
  ["start", "post", "stage"].includes(action.do) || action.do === "take" && !action.lazily;

function rememberFront(session: Session, { front, train: { places: [first] } }: Work): void {
  if (front === null) return;
  if (first && front.moves && front.moves !== session.front?.moves) {
    session.options.onProgress?.(`ticket ${numberOf(first.ticket)}: ${describeMove(front.moves)}`);
  }
  session.front = front;
}

/** Aborts `work` with the call. It also ends early if the lock is lost, or at a pause or a cancellation. */
async function whileValid<T>(
  session: Session,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T | "read"> {
  const { signal, onProgress } = session.options;
  const held = session.seat.held();
  throwIfAborted(signal);
  if (held === null) return await work(signal);
  if (held.signal.aborted) {
    onProgress?.(`stopped landing: ${(held.signal.reason as Error).message}`);
    await release(session);
    return "read";
  }
  const [abort, ended] = [new AbortController(), new AbortController()];
  for (const source of [signal, held.signal]) {
    source.addEventListener("abort", () => abort.abort(source.reason), { signal: ended.signal });
  }
  const orders = ordersOf(held.control());
  held.onControl((control) => ordersOf(control) !== orders && abort.abort());
  try {
    return await work(abort.signal);
  } catch (error) {
    throwIfAborted(signal);
    if (!abort.signal.aborted) throw error;
    return "read";
  } finally {
    held.onControl(null);
    ended.abort();
  }
}

/** Sleeps until the next poll is due, or until a run on this machine ends. */
async function sleep(
  session: Session,
  snapshot: Snapshot,
  asked: Action & { do: "sleep" } | null,
  usual: number,
): Promise<void> {
  const { queue, seat, tools, options: { clock, signal, poll, adaptivePoll, until, ttl } } =
    session;
  const { turn, isCalm, yieldMs = 0, atMostMs = Infinity } = asked ?? {};
  const yields = turn?.why === "failed" ? poll * (2 + clock.random() * 2) : yieldMs;
  if (yields > 0) session.yieldUntil = clock.monotonic() + yields;
  tools?.workspace.runner.setWaiting(asked?.lacksSlot === true);
  const hasNews = tools?.local.hasChanged();
  await tools?.local.poll(signal);
  if (turn?.why === "idle") {
    // An open pack that `git gc` has deleted keeps its disk space.
    queue.origin.closeFiles?.();
    tools?.workspace.closeFiles();
    await seat.releaseAgain(snapshot);
  }
  const calm = queue.chains.isRemote() ? CALM_MS : poll;
  const jitter = adaptivePoll ? 0.8 + clock.random() * 0.4 : 1;
  const least = isCalm && adaptivePoll ? calm * jitter : 0;
  const isInCrowd = adaptivePoll && until !== undefined && session.seen?.mode === "shared";
  const crowded = isInCrowd ? polling.crowdedPause(snapshot, ttl) * jitter : 0;
  const ms = Math.min(
    Math.max(usual, least, crowded),
    atMostMs,
    seat.held() ? HOLDER_MS : Infinity,
  );
  const [host, load] = [asked?.lacksCpus, tools?.workspace.runner.load];
  const causes = [
    tools?.local.untilEnd,
    host && load && ((signal: AbortSignal) => load.untilChange(host.from, host.load, signal)),
    session.options.untilNews,
  ].filter((cause) => cause !== undefined);
  const wake = (signal: AbortSignal) => Promise.race(causes.map((cause) => cause(signal)));
  if (!hasNews) await whileValid(session, (signal) => polling.sleepOrWake(clock, ms, signal, wake));
}
