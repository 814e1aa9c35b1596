/**
 * Completes a publication that moved the branch but not `done`. A push of several tickets, or of commits
 * that were rewritten or signed, is announced in the lock chain first (`published`). If the branch has
 * the announced commit, the results are rebuilt from that announcement.
 */
import type { Oid } from "../../../git/types.ts";
import { numberOf, type TicketEntry } from "../../queue/chain/chain.ts";
import { earlyResult, landingsOf } from "../../queue/chain/early.ts";
import type { Landing } from "../../queue/chain/landings.ts";
import { NO_TIP } from "../../queue/chain/messages.ts";
import { cancelledBefore } from "../../queue/lease/cancelled.ts";
import type { Control } from "../../queue/lease/control.ts";
import type { Landings, Workspace } from "../workspace/workspace.ts";
import { MAX_BURIED } from "./partial-update.ts";
import type { Evaluated, Verdict } from "./result.ts";
import { MAX_BEHIND, skipped } from "./rejected.ts";
import { openTools, type Session } from "./session.ts";
import type { View } from "./view.ts";

/**
 * The results that the interrupted push would have recorded, or null if there was no such push.
 * @param landed the commit that the queue landed last
 */
export async function unrecordedResults(
  session: Session,
  view: View,
  landed: Oid | null,
  signal: AbortSignal,
): Promise<readonly Evaluated[] | null> {
  const { queue, options } = session;
  const { workspace } = await openTools(session);
  const { snapshot, control } = view;
  const { published } = control;
  const { tip, next } = snapshot;
  if (published === null || tip === null) return null;
  const last = published.ticket;
  const steps = [...published.earlier ?? [], published];
  const decided = (snapshot.early?.length ?? 0) + control.cancelled.length;
  const isTrain = steps.length > 1;
  if (
    last < next || last > numberOf(snapshot.queue) || !isTrain && last > next + MAX_BEHIND + decided
  ) {
    return null;
  }
  // One ticket at the tip is recognised when it is evaluated.
  if (last === next && published.landed === tip) return null;
  if (!await isOnBranch(published.landed, tip, [landed, steps[0]!.tip], workspace, signal)) {
    return null;
  }

  const startedAt = options.clock.wall();
  const line: Evaluated[] = [];
  async function* landings(): AsyncGenerator<Landing> {
    for (const { ticket: { message: { ticket, candidate } }, verdict } of line.toReversed()) {
      if (verdict.kind === "recovered") {
        yield { ticket, candidate, tip: verdict.tip, landed: verdict.landed };
      }
    }
    yield* landingsOf(queue.chains, snapshot, signal);
  }
  for (let number = next; number <= last; number++) {
    const ticket = await queue.chains.find("queue", snapshot.queue!, number, signal);
    const step = steps.find((one) => one.ticket >= number)!;
    if (step.ticket === number) {
      const verdict = { kind: "recovered", tip: step.tip, landed: step.landed, by: null } as const;
      line.push({ ticket, startedAt, verdict });
      continue;
    }
    const early = earlyResult(snapshot, number);
    if (early) {
      line.push({ ticket, startedAt, verdict: { kind: "copy", result: early.message } });
      continue;
    }
    // If the branch contains the ticket, it was not skipped. Instead, `done` was rewound to before it.
    if (!isTrain && await workspace.contains(tip, ticket.message.candidate, signal)) return null;
    const verdict = await leftOut(
      ticket,
      isTrain ? step.tip : null,
      Object.assign(() => landings(), { cancelled: cancelledBefore(queue, view, number, signal) }),
      control,
      workspace,
      signal,
    );
    line.push({ ticket, startedAt, verdict });
  }
  options.onProgress?.(
    `ticket ${next}: finishing an interrupted publication${last > next ? " behind it" : ""}`,
  );
  return line;
}

/** Looks for `commit` among the first parents of the tip, down to one of `ends`. */
async function isOnBranch(
  commit: Oid,
  tip: Oid,
  ends: readonly (Oid | null)[],
  workspace: Workspace,
  signal: AbortSignal,
): Promise<boolean> {
  let at: Oid | undefined = tip;
  for (let n = 0; n < MAX_BURIED && at !== undefined && !ends.includes(at); n++) {
    if (at === commit) return true;
    [at] = await workspace.parents(at, signal);
  }
  return false;
}

/** Why a ticket did not land in that push. In a train, merging it onto its `base` again reproduces the reason. */
async function leftOut(
  ticket: TicketEntry,
  base: Oid | null,
  landings: Landings,
  { cancelled, refusals, published }: Control,
  workspace: Workspace,
  signal: AbortSignal,
): Promise<Verdict> {
  const number = ticket.message.ticket;
  if (cancelled.includes(number)) return { kind: "cancelled" };
  if (base !== null && base !== NO_TIP) {
    const admitted = await workspace.admit(ticket, base, signal);
    const merge = admitted?.verdict === "refused"
      ? admitted
      : await workspace.merge(ticket, base, signal, landings);
    if (merge.verdict === "refused") return { kind: "refused", refusal: merge };
  }
  const why = refusals?.ticket === number
    ? refusals.why
    : "the origin refused the push, or the checks did";
  return { kind: "failed", error: skipped(published!.ticket, why) };
}
