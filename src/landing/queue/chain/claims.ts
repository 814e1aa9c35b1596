/**
 * Who is repairing which task. A claim only saves effort: enqueue/fence.ts keeps a second repair out of the queue.
 * It also tells a ticket that was withdrawn for a repair from one that was cancelled.
 *
 * Each entry repeats the claims that still matter, so a reader needs only the head. They have a ref of their own,
 * because version 0.6 takes an unknown kind of decision for corruption.
 */
import * as z from "zod/mini";
import { AgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import { systemClock } from "../../../platform/clock.ts";
import { chainCommit, parseChainCommit } from "./chain-commit.ts";
import { count } from "./message-schemas.ts";
import { claimsRef } from "./names.ts";
import { createRetry, PATIENCE_MS } from "./push-retry.ts";
import { pushOnce, type PushRequest } from "./push.ts";
import { type Queue, readSnapshot, type Snapshot } from "./snapshot.ts";
import { nodeUtil } from "../../../platform/builtins.ts";

/** With the limits of their texts, this keeps an entry below the size limit of a message. */
const MAX_CLAIMS = 1000;

export const CLAIM_MS = 30 * 60_000;
/** An agent that aborts may have run into a usage limit, which would otherwise spend every take-over at once. */
export const BACK_OFF_MS = { first: 10 * 60_000, later: 2 * 3600_000 } as const;
/** How far another machine's clock may be ahead. */
const MAX_SKEW_MS = 5 * 60_000;

/** The end of a period that another machine has set. It is 0 if the period cannot have begun yet, so a wrong clock reserves nothing. */
export const plausibleEnd = (end: number, length: number, now: number): number =>
  end - length > now + MAX_SKEW_MS ? 0 : end;

export const endOfClaim = ({ until }: RepairClaim, now: number): number =>
  plausibleEnd(until, CLAIM_MS, now);

const claimSchema = z.looseObject({
  /** The id of the task. */
  task: z.string(),
  /** The task's newest ticket at the time. A later one ends the claim. */
  ticket: count,
  /** The id of the worktree, and the name of its user. */
  holder: z.string(),
  by: z.string(),
  /** The wall time at which it ends. */
  until: z.number(),
  /** How often other clones have taken the task over. */
  takeovers: count,
  /** The holders that have lost their claim on this ticket to `reopen --take-over`. */
  takenFrom: z.optional(z.array(z.string())),
  /** How many take-overs ended without a repair, and until when `reopen --next` leaves the task alone after the last. */
  aborts: z.optional(count),
  retryAt: z.optional(z.number()),
  /** The tickets that were cancelled only to be replaced. */
  withdrawn: z.array(count),
});

const entrySchema = z.object({ kind: z.literal("claims"), claims: z.array(claimSchema) });

export type RepairClaim = z.infer<typeof claimSchema>;

let lastRead: { readonly head: Oid; readonly claims: readonly RepairClaim[] } | null = null;

/** @throws `corrupt-chain` */
export async function readClaims(
  { origin, names, chains }: Queue,
  { claimsHead: head }: Snapshot,
  signal?: AbortSignal,
): Promise<readonly RepairClaim[]> {
  if (head === undefined) return [];
  if (lastRead?.head === head) return lastRead.claims;
  const content = chains.diskCache?.get(head) ??
    (await origin.readCommits([head], signal)).get(head) ?? new Uint8Array();
  try {
    const { message } = await parseChainCommit("lock", head, content);
    lastRead = { head, claims: entrySchema.parse(JSON.parse(message)).claims };
    chains.diskCache?.put(head, new Uint8Array(content));
    return lastRead.claims;
  } catch (cause) {
    throw new AgentqError("corrupt-chain", `commit ${head} in ${claimsRef(names)} is not valid`, {
      cause,
      hint:
        "Restore or delete that ref. Without it, a task that was withdrawn for a repair counts as cancelled in other clones.",
      details: { oid: head },
    });
  }
}

export type ChangeOfClaims = (
  claims: readonly RepairClaim[],
  snapshot: Snapshot,
) => Promise<readonly RepairClaim[]>;

/** What a push needs to make the change. Null if the claims stay as they are. @throws what `change` throws */
export async function claimsUpdate(
  queue: Queue,
  snapshot: Snapshot,
  change: ChangeOfClaims,
  signal?: AbortSignal,
): Promise<PushRequest | null> {
  const before = await readClaims(queue, snapshot, signal);
  const claims = (await change(before, snapshot)).slice(-MAX_CLAIMS);
  if (nodeUtil().isDeepStrictEqual(claims, before)) return null;
  const old = snapshot.claimsHead ?? null;
  const entry = { kind: "claims", claims };
  const commit = await chainCommit(old ? [old] : [], entry, Date.now() / 1000, queue.format);
  // Both caches go by the commit's id, so they are right even if the push is lost.
  lastRead = { head: commit.oid, claims };
  queue.chains.diskCache?.put(commit.oid, commit.content);
  return { updates: [{ ref: claimsRef(queue.names), old, new: commit.oid }], commits: [commit] };
}

/**
 * Replaces the claims with what `change` makes of them, and asks again after a lost race.
 * @throws `push-refused`, `push-unknown`, and what `change` throws
 */
export async function changeClaims(
  queue: Queue,
  snapshot: Snapshot,
  change: ChangeOfClaims,
  signal?: AbortSignal,
): Promise<void> {
  const start = snapshot.claimsHead ?? null;
  const retry = createRetry(systemClock, { what: "the claim", start, patience: PATIENCE_MS });
  for (;;) {
    const update = await claimsUpdate(queue, snapshot, change, signal);
    if (update === null) return;
    const pushed = await pushOnce(queue, { ...update, signal });
    if (pushed.status === "won") return;
    snapshot = await readSnapshot(queue, signal);
    await retry.again(snapshot.claimsHead ?? null, pushed, signal);
  }
}
