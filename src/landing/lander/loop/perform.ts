/** Carries out one action. It decides nothing, and only remembers what happened for the next view. */
import { isAgentqError } from "../../../errors.ts";
import { numberOf, type TicketEntry } from "../../queue/chain/chain.ts";
import { findResult, hasResult, newestResult } from "../../queue/chain/early.ts";
import type { Announcement } from "../../queue/chain/message-schemas.ts";
import { outcomesOf } from "./outcomes.ts";
import { post, stage, start } from "./perform-runs.ts";
import { announce, atomicPublisher, rollForward } from "./publish.ts";
import { stoppedByRule, stuck } from "./rejected.ts";
import type { Evaluated } from "./result.ts";
import { openHost, openTools, release, rememberRejection, type Session } from "./session.ts";
import type { Action, HostNews, Next, View } from "./view.ts";
import { notNow } from "./with-lock.ts";
import { breaksHostRule } from "../../queue/chain/host-rules.ts";
import { describeProcess } from "../../queue/chain/process-name.ts";

export function perform(
  session: Session,
  view: View,
  action: Action,
  signal: AbortSignal,
): Promise<Next> {
  return carryOut(session, view, action, signal).catch((error) => {
    throw breaksHostRule(error) ? stoppedByRule(session.queue, view, error) : error;
  });
}

async function carryOut(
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
    case "read":
      return "read";
    case "fail":
      throw action.error;
    case "take": {
      await openTools(session);
      const rival = seat.rival(snapshot);
      if (rival !== null) return notNow(`${describeProcess(rival)} is landing`, 500);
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
    case "count-rejection":
      seat.held()!.setControl({ ...seat.held()!.control(), refusals: action.refusals });
      session.tenure.isRejectionCounted = true;
      return snapshot;
    case "defer":
      session.deferUntil = Math.max(session.deferUntil, options.clock.monotonic() + action.ms);
      return snapshot;
    case "start":
      return await start(session, view, action, signal);
    case "claim-slot":
      session.tools!.workspace.runner.claimNextSlot();
      return snapshot;
    case "stop":
      await Promise.all(action.runs.map((run) => session.tools!.local.cancel(run, signal)));
      return snapshot;
    case "post":
      return await post(session, snapshot, action, signal);
    case "stage":
      return await stage(session, view, action, signal);
    case "unstage":
      for (const run of action.runs) await session.host!.branch.checks.cancel(run, signal);
      return snapshot;
    case "rerun":
      options.onProgress?.(`${action.run.checks.join(", ")} failed on the host; trying again`);
      await session.host!.branch.rerun(action.run, signal);
      return "read";
    case "confirm":
      return await areAdmitted(session, action.tickets, signal) ? snapshot : "read";
    case "announce":
      await announce(session, view, await outcomesOf(session, view, action.line, signal));
      return "read";
    case "publish": {
      const line = await outcomesOf(session, view, action.line, signal);
      return await push(session, view, line, action.news, signal);
    }
    case "record":
      return await push(session, view, action.line, action.news, signal);
    case "roll-forward":
      options.onProgress?.(
        `ticket ${numberOf(newestResult(snapshot))}: finishing an interrupted publication`,
      );
      await rollForward(session, view, action.landed, signal);
      return "read";
    case "ask-host":
      return await askHost(session, view, action.announcement, signal);
    case "set-aside":
      rememberRejection(session, [action.ticket], action.error);
      return snapshot;
    case "report-rejection":
      throw stuck(queue, view);
  }
}

/** Asks the host again whether its rules allow the tickets, without a cached answer. */
async function areAdmitted(
  { host }: Session,
  tickets: readonly TicketEntry[],
  signal: AbortSignal,
): Promise<boolean> {
  for (const ticket of tickets) {
    const admitted = await host!.branch.admit(ticket, true, signal);
    if (admitted !== null && admitted !== "alone") return false;
  }
  return true;
}

/** Only a rejection leaves the refs as they were read. */
async function push(
  session: Session,
  view: View,
  line: readonly Evaluated[],
  news: HostNews | null,
  signal: AbortSignal,
): Promise<Next> {
  const { tenure } = session;
  tenure.offered = line;
  const outcome = await atomicPublisher(session, view).publish(line, signal);
  if (outcome.status === "rejected") {
    // It gets its turn anyway, and must not hold up those ahead of it.
    if (line[0]!.ticket === view.work?.train.overtaker?.ticket) {
      session.keptInOrder.add(numberOf(line[0]!.ticket));
      return view.snapshot;
    }
    const landing = line.filter(({ verdict }) => verdict.kind === "landed");
    const last = landing.at(-1)?.verdict;
    const isExplained = last?.kind === "landed" && session.host?.isHosted &&
      await session.host.branch.declined(last.merge.commit, outcome.error, signal);
    if (isExplained) return "read";
    rememberRejection(session, landing.map(({ ticket }) => numberOf(ticket)), outcome.error);
    return view.snapshot;
  }
  if (outcome.status === "published") {
    tenure.rejected.clear();
    tenure.declined.clear();
    tenure.isRejectionCounted = false;
    if (news) await tellHost(session, view, news, signal);
  }
  return "read";
}

async function tellHost(
  session: Session,
  view: View,
  { requests }: HostNews,
  signal: AbortSignal,
): Promise<void> {
  const { queue, options } = session;
  // These results need no train, so the host may not be open yet. The next step removes what they had staged.
  const config = await session.tools!.workspace.config(view.snapshot.tip, signal).catch(() => null);
  if (config === null || !config.hosted && requests.length === 0) return;
  try {
    const host = session.host?.branch ?? await openHost(session, config, signal);
    const snapshot = requests.length > 0 ? await session.seat.read() : view.snapshot;
    for (const ticket of requests) {
      const result = await findResult(queue, snapshot, numberOf(ticket), signal);
      if (result) await host.recorded(ticket, result, signal);
    }
  } catch (error) {
    if (!isAgentqError(error)) throw error;
    options.onWarning?.(
      `the result is recorded, but the host could not be updated: ${error.message}`,
    );
  }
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
    rememberRejection(session, numbers, outcome.error);
    return view.snapshot;
  }
  const why = outcome.status === "pending" ? `: ${outcome.why}` : "";
  return notNow(`announced, waiting for the host to move the branch${why}`, why ? 1000 : 100);
}
