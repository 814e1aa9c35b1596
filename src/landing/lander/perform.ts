/** Carries out one action. It decides nothing, and only remembers what happened for the next view. */
import { type AgentqError, isAgentqError } from "../../errors.ts";
import { numberOf } from "../chain/chain.ts";
import { findResult, hasResult, newestResult } from "../chain/early.ts";
import type { Announcement } from "../chain/message-schemas.ts";
import type { Snapshot } from "../chain/snapshot.ts";
import type { Span } from "../train/cars.ts";
import type { Place } from "../train/train.ts";
import type { PublishOutcome } from "../workspace/hosted.ts";
import { outcomesOf } from "./outcomes.ts";
import { describeRun } from "./progress.ts";
import { announce, atomicPublisher, rollForward } from "./publish.ts";
import { stuck } from "./rejected.ts";
import type { Evaluated } from "./result.ts";
import { openHost, openTools, release, type Session } from "./session.ts";
import type { Action, View } from "./view.ts";

/** The snapshot to go on with, or else that the refs have to be read again, at once or after a sleep. */
export type Next = Snapshot | "read" | Action & { do: "sleep" };

/** How many characters of the origin's message the lock chain keeps. */
const MAX_WHY = 400;
const STAGING_GRACE_MS = 10_000;

const notNow = (because: string, atMostMs?: number): Next => ({
  do: "sleep",
  turn: { why: "not-now", because },
  atMostMs,
});

export async function perform(
  session: Session,
  view: View,
  action: Action,
  signal: AbortSignal,
): Promise<Next> {
  const { queue, seat, options } = session;
  const { snapshot } = view;
  switch (action.do) {
    case "sleep":
      return action;
    case "fail":
      throw action.error;
    case "take": {
      await openTools(session);
      if (action.lazily && await seat.assume(snapshot)) return snapshot;
      const why = await seat.take(snapshot, view.lock);
      return why === null ? "read" : notNow(why);
    }
    case "release":
      await release(session);
      return snapshot;
    case "note":
      // An entry that was adopted meanwhile may have changed the same fields.
      if (action.control.acceptedTip !== undefined && seat.held()!.control() !== view.control) {
        return "read";
      }
      seat.held()!.setControl({ ...seat.held()!.control(), ...action.control });
      return snapshot;
    case "start":
      return await start(session, view, action, signal);
    case "stop":
      await Promise.all(action.runs.map((run) => session.tools!.local.cancel(run, signal)));
      return snapshot;
    case "post":
      return await post(session, snapshot, action, signal);
    case "stage":
      return await stage(session, view, action.span, signal);
    case "unstage":
      for (const run of action.runs) await session.host!.branch.checks.cancel(run, signal);
      return snapshot;
    case "publish":
      for (const line of action.lines) if (await publish(session, view, line, signal)) break;
      return "read";
    case "record":
      await push(session, view, action.line, signal);
      return "read";
    case "roll-forward":
      options.onProgress?.(
        `ticket ${numberOf(newestResult(snapshot))}: finishing an interrupted publication`,
      );
      await rollForward(session, view, action.landed, signal);
      return "read";
    case "ask-host":
      return await askHost(session, view, action.announcement, signal);
    case "set-aside":
      noteRejection(session, [action.ticket], action.error);
      return snapshot;
    case "report-rejection": {
      const [ticket, error] = [...view.rejected][0]!;
      const count = view.control.refusals?.count ?? 1;
      throw stuck(queue, {
        ticket,
        error,
        count,
        behind: snapshot.unacked - 1,
        attempts: view.attempts,
      });
    }
  }
}

async function start(
  session: Session,
  { snapshot, work }: View,
  { span: { cars, checks, subject }, fresh }: Action & { do: "start" },
  signal: AbortSignal,
): Promise<Next> {
  const { local, assembler } = await openTools(session);
  if (local.hasChanged()) return "read";
  session.options.onProgress?.(describeRun(subject));
  const [tree, tickets] = [
    await assembler.treeOf(subject.commit, signal),
    cars.map(({ ticket }) => ticket),
  ];
  await local.start({
    subject,
    tree,
    tickets,
    checks,
    fresh,
    base: cars[0]!.base,
    retries: work!.config.retries,
  }, signal);
  // Nothing has changed if another process is about to start its run.
  return local.hasChanged() ? snapshot : notNow("waiting for another process on this machine", 200);
}

export async function post(
  session: Session,
  snapshot: Snapshot,
  { add, remove, claim: subject }: Action & { do: "post" },
  signal: AbortSignal,
): Promise<Snapshot | "read"> {
  const { clock } = session.options;
  const { board, workspace: { runner: { machine, site } } } = await openTools(session);
  const [at, began] = [clock.wall(), clock.monotonic()];
  const claims = subject
    ? [{ id: "", machine, site, subject, startedAt: at, at, verdict: null }]
    : [];
  session.claimed = Math.max(
    session.claimed,
    ...[...add, ...claims].map(({ subject }) => subject.last),
  );
  const posted = await board.post(snapshot, { add: [...add, ...claims], remove }, signal);
  session.losses = posted ? 0 : session.losses + 1;
  if (posted) return posted;
  const window = Math.max(5, clock.monotonic() - began) * 2 ** (session.losses - 1);
  await clock.sleep(clock.random() * Math.min(4000, window), signal);
  return "read";
}

async function stage(
  session: Session,
  view: View,
  { cars, subject }: Span,
  signal: AbortSignal,
): Promise<Next> {
  const { commit, objects } = cars.at(-1)!.merge;
  const tickets = view.work!.train.places.filter(({ state, ticket }) =>
    (state === "waiting" || state === "passed") && numberOf(ticket) <= subject.last
  ).map(({ ticket }) => ticket);
  session.options.onProgress?.(`${describeRun(subject)} on the host`);
  // A wait that times out lets the staging finish, or short calls would never start the host's CI.
  const [late, ended] = [new AbortController(), new AbortController()];
  const onAbort = () => {
    const delay = isAgentqError(signal.reason) ? 0 : STAGING_GRACE_MS;
    session.options.clock.sleep(delay, ended.signal).then(
      () => late.abort(signal.reason),
      () => {},
    );
  };
  signal.throwIfAborted();
  signal.addEventListener("abort", onAbort, { signal: ended.signal });
  try {
    await session.host!.branch.checks.start(
      { tip: view.snapshot.tip!, commit, tickets, objects },
      late.signal,
    );
  } catch (error) {
    if (!isAgentqError(error, "push-refused")) throw error;
    noteRejection(session, tickets.map(numberOf), error);
  } finally {
    ended.abort();
  }
  return "read";
}

/** Returns false if the origin rejected the line. */
async function publish(
  session: Session,
  view: View,
  places: readonly Place[],
  signal: AbortSignal,
): Promise<boolean> {
  const { host } = session;
  const line = await outcomesOf(session, view, places, signal);
  const landing = places.filter(({ state }) => state === "passed").map(({ ticket }) => ticket);
  const isHosted = view.work!.mode === "hosted";
  for (
    const ticket of landing.filter(({ message }) => isHosted || message.agentq?.pr !== undefined)
  ) {
    const admitted = await host!.branch.admit(ticket, true, signal);
    if (admitted !== null && admitted !== "alone") return true;
  }
  if (landing.length > 0 && isHosted && host!.branch.publisher) {
    await announce(session, view, line);
    return true;
  }
  const outcome = await push(session, view, line, signal);
  if (outcome.status !== "rejected") return true;
  noteRejection(session, landing.map(numberOf), outcome.error);
  return false;
}

async function push(
  session: Session,
  view: View,
  line: readonly Evaluated[],
  signal: AbortSignal,
): Promise<PublishOutcome> {
  const { queue, tenure, options } = session;
  tenure.offered = line;
  const outcome = await atomicPublisher(session, view).publish(line, signal);
  if (outcome.status !== "published") return outcome;
  tenure.rejected.clear();
  tenure.declined.clear();
  const wasAsked = view.control.announced?.some(({ byHost }) => byHost);
  const requests = line.filter(({ ticket }) => ticket.message.agentq?.pr !== undefined);
  const hasCancelled = line.some(({ verdict }) => verdict.kind === "cancelled");
  if (!wasAsked && !hasCancelled && requests.length === 0) return outcome;
  // These results need no train, so the host may not be open yet. The next step removes what they had staged.
  const config = await session.tools!.workspace.config(view.snapshot.tip, signal).catch(() => null);
  if (config === null || !config.hosted && requests.length === 0) return outcome;
  try {
    const host = session.host?.branch ?? await openHost(session, config, signal);
    const snapshot = requests.length > 0 ? await session.seat.read() : view.snapshot;
    for (const { ticket } of requests) {
      const result = await findResult(queue, snapshot, numberOf(ticket), signal);
      if (result) await host.recorded(ticket, result, signal);
    }
  } catch (error) {
    if (!isAgentqError(error)) throw error;
    options.onWarning?.(
      `the result is recorded, but the host could not be updated: ${error.message}`,
    );
  }
  return outcome;
}

async function askHost(
  session: Session,
  view: View,
  announcement: Announcement,
  signal: AbortSignal,
): Promise<Next> {
  const { tip, commit, results } = announcement;
  const { workspace } = await openTools(session);
  const config = await workspace.config(tip, signal);
  const hosted = config.hosted ?? (await workspace.config(commit, signal)).hosted;
  const { publisher } = await openHost(session, { ...config, hosted }, signal);
  const numbers = results.filter(({ ticket, landed }) =>
    landed && !hasResult(view.snapshot, ticket)
  ).map(({ ticket }) => ticket);
  const tickets = await Promise.all(
    numbers.map((number) =>
      session.queue.chains.find("queue", view.snapshot.queue!, number, signal)
    ),
  );
  const outcome = await publisher!.publish({ tip, commit, tickets }, signal);
  if (outcome.status === "rejected") {
    session.tenure.declined.set(commit, outcome.error);
    noteRejection(session, numbers, outcome.error);
    return view.snapshot;
  }
  const why = outcome.status === "pending" ? `: ${outcome.why}` : "";
  return notNow(`announced, waiting for the host to move the branch${why}`, why ? 1000 : 100);
}

/** Several tickets are offered again one by one. For one, the lock chain counts a rejection in each tenure. */
function noteRejection(
  { seat, tenure }: Session,
  tickets: readonly number[],
  error: AgentqError,
): void {
  if (tickets.length > 1) return void (tenure.singlyUntil = tickets.at(-1)!);
  const control = seat.held()!.control();
  const ticket = tickets[0]!;
  const count = 1 + (control.refusals?.ticket === ticket ? control.refusals.count : 0);
  const refusals = { ticket, count, why: error.message.slice(0, MAX_WHY) };
  if (tenure.rejected.size === 0) seat.held()!.setControl({ ...control, refusals });
  tenure.rejected.set(ticket, error);
}
