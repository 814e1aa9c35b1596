/**
 * What became of refused tickets. A result never changes, so these decisions have a ref of their own. Landers do not
 * read it.
 *
 *     needs approval ─▶ approved, in the same push as its new ticket
 *                    └▶ declined
 *     any refusal ────▶ given up
 *
 * The first decision on a ticket stands, unless it only withdrew the ticket for a repair.
 * Each entry repeats the recent ones, so a reader needs only the head.
 */
import { Buffer } from "node:buffer";
import * as z from "zod/mini";
import { AgentqError } from "../../errors.ts";
import type { Oid, RefUpdate } from "../../git/types.ts";
import { systemClock } from "../../platform/clock.ts";
import { withoutSecrets } from "../secrets/redactor.ts";
import { chainCommit, type NewCommit, parseChainCommit } from "./chain-commit.ts";
import { numberOf } from "./chain.ts";
import { count, decisionSchema } from "./message-schemas.ts";
import { decisionsRef } from "./names.ts";
import { pushOnce } from "./push.ts";
import { createRetry, PATIENCE_MS } from "./push-retry.ts";
import { WITHDRAWAL } from "./reasons.ts";
import { type Queue, readSnapshot, type Snapshot } from "./snapshot.ts";

/** Together, these keep an entry below the size limit of a message. */
export const MAX_DECISIONS = 500;
const MAX_REASON_BYTES = 500;

const entrySchema = z.object({
  kind: z.literal("decisions"),
  /** The decisions on tickets below this number have been dropped. */
  from: count,
  decisions: z.array(decisionSchema),
});

export type Decision = z.infer<typeof decisionSchema>;
export type Closing = Exclude<Decision, { kind: "approved" }>;
type Entry = z.infer<typeof entrySchema>;

/** The candidate tells a ticket from one of the same number in a queue that was deleted. */
type Subject = Pick<Decision, "ticket" | "candidate">;

export { WITHDRAWAL };

export const isWithdrawal = (decision: Decision): boolean =>
  decision.kind === "given up" && decision.reason === WITHDRAWAL;

/** Whether the decision ends the ticket's task. */
export const isClosing = (decision: Decision): decision is Closing =>
  decision.kind !== "approved" && !isWithdrawal(decision);

let lastRead: { readonly head: Oid; readonly entry: Entry } | null = null;

/** @throws `corrupt-chain` */
export async function readDecisions(
  { origin, names }: Queue,
  { decisionsHead: head }: Snapshot,
  signal?: AbortSignal,
): Promise<Entry> {
  if (head === undefined) return { kind: "decisions", from: 0, decisions: [] };
  if (lastRead?.head === head) return lastRead.entry;
  const content = (await origin.readCommits([head], signal)).get(head) ?? new Uint8Array();
  try {
    const { message } = await parseChainCommit("lock", head, content);
    lastRead = { head, entry: entrySchema.parse(JSON.parse(message)) };
    return lastRead.entry;
  } catch (cause) {
    throw new AgentqError(
      "corrupt-chain",
      `commit ${head} in ${decisionsRef(names)} is not valid`,
      {
        cause,
        hint:
          "Restore or delete that ref. Without it, the tasks that were declined or given up are open again.",
        details: { oid: head },
      },
    );
  }
}

/** The decision on a refused ticket, if there is one. */
export async function decisionOn(
  queue: Queue,
  snapshot: Snapshot,
  { ticket, candidate }: Subject,
  signal?: AbortSignal,
): Promise<Decision | null> {
  const { decisions } = await readDecisions(queue, snapshot, signal);
  const decision = decisions.find((one) => one.ticket === ticket && one.candidate === candidate);
  if (decision?.kind !== "approved") return decision ?? null;
  // An origin lists its refs one by one, and one that crashes may have updated only one of them.
  if (decision.as > numberOf(snapshot.queue)) return null;
  const { message } = await queue.chains.find("queue", snapshot.queue!, decision.as, signal);
  return message.agentq?.approved?.ticket === ticket ? decision : null;
}

/** The ref update that records a decision, for the caller to push. */
export async function prepareDecision(
  queue: Queue,
  snapshot: Snapshot,
  decision: Decision,
  signal?: AbortSignal,
): Promise<{ update: RefUpdate; commit: NewCommit }> {
  const before = await readDecisions(queue, snapshot, signal);
  const all = [...before.decisions.filter(({ ticket }) => ticket !== decision.ticket), decision]
    .sort((a, b) => a.ticket - b.ticket);
  const dropped = all.at(-MAX_DECISIONS - 1)?.ticket ?? -1;
  const entry: Entry = {
    kind: "decisions",
    from: Math.max(before.from, dropped + 1),
    decisions: all.slice(-MAX_DECISIONS),
  };
  const old = snapshot.decisionsHead ?? null;
  const commit = await chainCommit(old ? [old] : [], entry, decision.at / 1000, queue.format);
  return { update: { ref: decisionsRef(queue.names), old, new: commit.oid }, commit };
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
    if (standing && !(isWithdrawal(standing) && isClosing(decision))) return standing;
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
  { ticket, candidate, kind, by, reason }: Omit<Closing, "at">,
  signal?: AbortSignal,
): Promise<Decision> {
  assertValidReason(reason ?? "");
  const closing = { ticket, candidate, kind, by, reason: reason ? withoutSecrets(reason) : null };
  return await recordDecision(queue, snapshot, { ...closing, at: systemClock.wall() }, signal);
}
