/** Compares the branch with the results and the announcements, to find what an interrupted step left undone. */
import { isAgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import { earlyResult, hasResult, landingsOf, newestResult } from "../../queue/chain/early.ts";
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
import { alreadyPublished, buriedPublication } from "./partial-update.ts";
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
    : view.end && (view.end.why !== "until" || snapshot.unacked === 0 || control.paused)
    ? []
    : await recover(session, view, landed, signal);
  const mayBeGone = tip === null && !session.options.createsBranch;
  if (mayBeGone && unrecorded.length === 0 && !view.end && snapshot.unacked > 0) {
    // Only a ticket that was queued for a missing branch may create it.
    const { message } = await queue.chains.find("queue", snapshot.queue!, snapshot.next, signal);
    if (message.agentq?.tip) return { state: "rewound", error: branchGone(queue, message) };
  }
  return { state: "sound", announced, unrecorded };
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
  { snapshot, control, now }: View,
  landed: Oid | null,
  signal: AbortSignal,
): Promise<readonly Evaluated[]> {
  const { queue, options, seat, tenure } = session;
  const { workspace } = await openTools(session);
  const { tip, next } = snapshot;
  const line = await unrecordedResults(queue, { snapshot, landed, control }, {
    ...options,
    workspace,
    signal,
  });
  if (line !== null) return line;
  const ticket = await queue.chains.find("queue", snapshot.queue!, next, signal);
  const at = {
    snapshot,
    landed,
    ticket,
    landings: () => landingsOf(queue.chains, snapshot, signal),
  };
  const lock = seat.held() ?? { control: () => control, interrupted: () => null };
  const found = await alreadyPublished(at, lock, workspace, signal)
    .then((onto) =>
      onto === null ? buriedPublication(at, lock, workspace, signal) : { tip: onto, landed: tip! }
    )
    // A ticket that cannot be merged was never published.
    .catch((error) =>
      ["ticket", "unclear"].includes(faultOf(error)) ? null : Promise.reject(error)
    );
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
