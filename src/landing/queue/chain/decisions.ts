/**
 * What became of refused tickets. A result never changes, so these decisions have a ref of their own. Landers do not
 * read it.
 *
 *     needs approval ─▶ approved, in the same push as its new ticket
 *                    └▶ declined
 *     any refusal ────▶ given up
 *
 * The first decision on a ticket stands, unless it only withdrew the ticket for a repair, or requested changes.
 * decision-log.ts reads and writes the entries.
 */
import { Buffer } from "node:buffer";
import { AgentqError } from "../../../errors.ts";
import { systemClock } from "../../../platform/clock.ts";
import { withoutSecrets } from "../../../secrets/redactor.ts";
import { numberOf } from "./chain.ts";
import { type Decision, prepareDecision, readDecisions } from "./decision-log.ts";
import { requestsChanges } from "./decision-text.ts";
import { pushOnce } from "./push.ts";
import { createRetry, PATIENCE_MS } from "./push-retry.ts";
import { WITHDRAWAL } from "./reasons.ts";
import { type Queue, readSnapshot, type Snapshot } from "./snapshot.ts";

const MAX_REASON_BYTES = 500;

export type { Decision };
export type Closing = Exclude<Decision, { kind: "approved" }>;

/** The candidate tells a ticket from one of the same number in a queue that was deleted. */
type Subject = Pick<Decision, "ticket" | "candidate">;

export { WITHDRAWAL };

export const isWithdrawal = (decision: Decision): boolean =>
  decision.kind === "given up" && decision.reason === WITHDRAWAL;

/** Whether the decision ends the ticket's task. */
export const isClosing = (decision: Decision): decision is Closing =>
  decision.kind !== "approved" && !isWithdrawal(decision);

/** Whether `later` takes the place of the decision that stands. */
export const overrules = (later: Decision, standing: Decision): boolean =>
  isClosing(later) &&
  (isWithdrawal(standing) || requestsChanges(standing) && !requestsChanges(later));

/** The decision on a refused ticket, if there is one. */
export async function decisionOn(
  queue: Queue,
  snapshot: Snapshot,
  { ticket, candidate }: Subject,
  signal?: AbortSignal,
): Promise<Decision | null> {
  const { decisions } = await readDecisions(queue, snapshot, signal, [ticket]);
  const decision = decisions.find((one) => one.ticket === ticket && one.candidate === candidate);
  if (decision?.kind !== "approved") return decision ?? null;
  // An origin lists its refs one by one, and one that crashes may have updated only one of them.
  if (decision.as > numberOf(snapshot.queue)) return null;
  const { message } = await queue.chains.find("queue", snapshot.queue!, decision.as, signal);
  return message.agentq?.approved?.ticket === ticket ? decision : null;
}

/** Records a decision unless the ticket has one, and returns the one that stands. @throws `push-refused`, `push-unknown` */
export async function recordDecision(
  queue: Queue,
  snapshot: Snapshot,
  decision: Decision,
  signal?: AbortSignal,
): Promise<Decision> {
  const start = snapshot.decisionsHead ?? null;
  const what = `the decision on ticket ${decision.ticket}`;
  const retry = createRetry(systemClock, { what, start, patience: PATIENCE_MS });
  for (;;) {
    // This reading has the ticket of any approval that `snapshot` shows. A later approval fails the push.
    const standing = await decisionOn(queue, await readSnapshot(queue, signal), decision, signal);
    if (standing && !overrules(decision, standing)) return standing;
    const { update, commit } = await prepareDecision(queue, snapshot, decision, signal);
    const pushed = await pushOnce(queue, { updates: [update], commits: [commit], signal });
    if (pushed.status === "won") return decision;
    snapshot = await readSnapshot(queue, signal);
    await retry.again(snapshot.decisionsHead ?? null, pushed, signal);
  }
}

/** @throws `usage` */
export function assertValidReason(reason: string): void {
  if (Buffer.byteLength(reason) <= MAX_REASON_BYTES && !/\p{Cc}/u.test(reason)) return;
  throw new AgentqError(
    "usage",
    `the reason must be one line of at most ${MAX_REASON_BYTES} bytes`,
    {
      hint: "Use a shorter reason, without control characters.",
    },
  );
}

/** Declines a ticket or gives it up. Returns the decision that stands, which may be an approval. */
export async function closeTicket(
  queue: Queue,
  snapshot: Snapshot,
  { ticket, candidate, kind, by, reason, cause }: Omit<Closing, "at">,
  signal?: AbortSignal,
): Promise<Decision> {
  assertValidReason(reason ?? "");
  const closing = { ticket, candidate, kind, by, reason: reason ? withoutSecrets(reason) : null };
  const decision = { ...closing, ...cause !== undefined && { cause }, at: systemClock.wall() };
  return await recordDecision(queue, snapshot, decision, signal);
}
