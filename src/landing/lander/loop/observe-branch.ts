/** Compares the branch with the results and the announcements, to find what an interrupted step left undone. */
import { isAgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import { numberOf } from "../../queue/chain/chain.ts";
import { earlyResult, hasResult, newestResult } from "../../queue/chain/early.ts";
import type { Announcement, Result } from "../../queue/chain/message-schemas.ts";
import {
  anchorOf,
  isRewound,
  lastLanded,
  unfinishedPublication,
} from "../../queue/lease/branch-state.ts";
import type { Queue, Snapshot } from "../../queue/chain/snapshot.ts";
import { isAnnounced, readControl } from "../../queue/lease/control.ts";
import { faultOf } from "./faults.ts";
import { MAX_TICKETS, waitingTickets } from "./observe-tickets.ts";
import { searchPublication } from "./partial-update.ts";
import type { Evaluated, Verdict } from "./result.ts";
import { branchGone, branchRewound } from "./rewound.ts";
import { openTools, type Session } from "./session.ts";
import { unrecordedResults } from "./unrecorded.ts";
import type { Branch, View } from "./view.ts";
import { readPastStaleTip } from "../../queue/lease/stale-tip.ts";

export async function observeBranch(
  session: Session,
  view: View,
  signal: AbortSignal,
): Promise<Branch> {
  const { queue } = session;
  const { snapshot, control } = view;
  const { tip } = snapshot;
  const unfinished = unfinishedPublication(snapshot, control);
  if (unfinished !== null) return { state: "behind", landed: unfinished };
  const { workspace } = await openTools(session);
  const landed = await lastLanded(queue.chains, newestResult(snapshot), signal);
  const contains = (commit: Oid, ancestor: Oid) => workspace.contains(commit, ancestor, signal);
  if (await isRewound(snapshot, control, landed, contains)) {
    if (await readPastStaleTip(queue, snapshot, signal) !== snapshot) return { state: "stale" };
    const anchor = anchorOf(snapshot, control, landed)!;
    return { state: "rewound", error: branchRewound(queue, snapshot, { anchor, landed }) };
  }

  // The origin may never have received an announced commit, or may have pruned it.
  const isMissing = (error: unknown) =>
    isAgentqError(error, "object-missing") ? false : Promise.reject(error);
  const announced: Announcement[] = [];
  let results: Result[] | undefined;
  for (const one of control.announced ?? []) {
    const open = one.results.filter(({ ticket }) => !hasResult(snapshot, ticket));
    if (open.length === 0 || tip === null) continue;
    if (workspace.isShallow && tip !== one.tip) {
      await workspace.reading(one.commit, signal).catch(isMissing);
    }
    if ((await workspace.reading(tip, signal)).has(one.commit) && await contains(tip, one.commit)) {
      results ??= open;
    } else if (one.byHost && tip !== one.tip && !await contains(one.commit, tip).catch(isMissing)) {
      continue;
    }
    announced.push(one);
  }
  const early = earlyResult(snapshot, snapshot.next);
  // `done` takes consecutive tickets, so an announcement is recorded up to the next result in `early`.
  const copies = early
    ? [early.message]
    : results?.filter(({ ticket }, i, [first]) => ticket === first!.ticket + i);
  const unrecorded = copies
    ? await Promise.all(copies.map(async (result): Promise<Evaluated> => ({
      ticket: await queue.chains.find("queue", snapshot.queue!, result.ticket, signal),
      verdict: { kind: "copy", result },
      startedAt: view.now,
    })))
    : isOver(view)
    ? []
    : await recover(session, view, landed, signal);
  const mayBeGone = tip === null && !session.options.createsBranch;
  if (mayBeGone && unrecorded.length === 0 && !view.end && snapshot.unacked > 0) {
    // Only a ticket that was queued for a missing branch may create it.
    const { message } = await queue.chains.find("queue", snapshot.queue!, snapshot.next, signal);
    if (message.agentq?.tip) return { state: "rewound", error: branchGone(queue, message) };
  }
  // While a publication may be unrecorded, each ticket has to come to the front to be compared with it.
  const isSettled = announced.length === 0 && (control.published?.ticket ?? -1) < snapshot.next;
  const isFirstDecided = early !== null || unrecorded[0]?.verdict.kind === "cancelled";
  const behind = isSettled && isFirstDecided
    ? await decidedBehindFirst(session, view, landed, signal)
    : [];
  return { state: "sound", announced, unrecorded: [...unrecorded, ...behind] };
}

/** Whether this call gives no more tickets a result. */
const isOver = ({ end, snapshot, control }: View): boolean =>
  end !== null && (end.why !== "until" || snapshot.unacked === 0 || control.paused !== null);

/** The tickets right behind the first that are cancelled or have an early result. One push records them all. */
async function decidedBehindFirst(
  session: Session,
  view: View,
  landed: Oid | null,
  signal: AbortSignal,
): Promise<Evaluated[]> {
  const { snapshot, control, now: startedAt } = view;
  const isDecided = (ticket: number): boolean =>
    hasResult(snapshot, ticket) || !isOver(view) && control.cancelled.includes(ticket);
  const wanted = (session.options.max ?? Infinity) - session.results;
  const limit = Math.min(MAX_TICKETS, snapshot.unacked, wanted);
  let count = 1;
  while (count < limit && isDecided(snapshot.next + count)) count++;
  if (count === 1) return [];
  const line: Evaluated[] = [];
  for (const ticket of (await waitingTickets(session, snapshot, signal, { count })).slice(1)) {
    const early = earlyResult(snapshot, numberOf(ticket));
    if (early) line.push({ ticket, startedAt, verdict: { kind: "copy", result: early.message } });
    else if (await findPublication(session, view, ticket, landed, signal)) break;
    else line.push({ ticket, startedAt, verdict: { kind: "cancelled" } });
  }
  return line;
}

/** For a missing branch, throws the error that a lander without `createsBranch` is going to meet. */
export async function assertCreatable(queue: Queue, snapshot: Snapshot): Promise<void> {
  const control = await readControl(queue, snapshot.lock);
  const landed = await lastLanded(queue.chains, newestResult(snapshot));
  const anchor = anchorOf(snapshot, control, landed);
  if (unfinishedPublication(snapshot, control) !== null) return;
  if (anchor !== null) throw branchRewound(queue, snapshot, { anchor, landed });
  for (let next = snapshot.next; next < snapshot.next + snapshot.unacked; next++) {
    if (hasResult(snapshot, next) || control.cancelled.includes(next)) continue;
    const { message } = await queue.chains.find("queue", snapshot.queue!, next);
    if (message.agentq?.tip) throw branchGone(queue, message);
    return;
  }
}

/** The results of the next tickets, if they are on the branch already or the first is cancelled. */
async function recover(
  session: Session,
  view: View,
  landed: Oid | null,
  signal: AbortSignal,
): Promise<readonly Evaluated[]> {
  const { queue, options, tenure } = session;
  const { snapshot, control, now } = view;
  const { next } = snapshot;
  const line = await unrecordedResults(session, view, landed, signal);
  if (line !== null) return line;
  const ticket = await queue.chains.find("queue", snapshot.queue!, next, signal);
  const found = await findPublication(session, view, ticket, landed, signal);
  if (found === null) {
    const isCancelled = control.cancelled.includes(next) && !isAnnounced(control, next);
    return isCancelled ? [{ ticket, startedAt: now, verdict: { kind: "cancelled" } }] : [];
  }
  options.onProgress?.(`ticket ${next}: already on the branch: recording it`);
  const own = tenure.offered.find(({ verdict }) =>
    verdict.kind === "landed" && verdict.merge.commit === found.landed
  );
  const verdict: Verdict = {
    kind: "recovered",
    ...found,
    by: own?.verdict.kind === "landed" ? own.verdict : null,
  };
  return [{ startedAt: now, ...own, ticket, verdict }];
}

/** A ticket that cannot be merged was never published. */
const findPublication: typeof searchPublication = (...args) =>
  searchPublication(...args).catch((error) =>
    ["ticket", "unclear"].includes(faultOf(error)) ? null : Promise.reject(error)
  );
