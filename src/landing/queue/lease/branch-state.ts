/**
 * Compares the branch with the results. If the branch lacks the commit that landed last, it was either
 * rewound, or the origin crashed between two refs of one push. A rewind to the previous tip looks like
 * such a crash, so the lock chain records which publications were seen complete.
 */
import type { Oid } from "../../../git/types.ts";
import type { ChainReader, ResultEntry } from "../chain/chain.ts";
import type { Control } from "./control.ts";
import { NO_TIP, type Result } from "../chain/messages.ts";
import type { Snapshot } from "../chain/snapshot.ts";
import { newestResult } from "../chain/early.ts";

/** The last commit that the queue landed, up to and including the result `done`, such as `newestResult`. */
export async function lastLanded(
  chains: ChainReader,
  done: ResultEntry | null,
  signal?: AbortSignal,
): Promise<Oid | null> {
  for (let at = done; at !== null; at = await chains.before("done", at, signal)) {
    if (at.message.landed && at.message.agentq?.overtook === undefined) return at.message.landed;
    const carried = at.message.agentq?.lastLanded;
    if (carried !== undefined) return carried;
  }
  return null;
}

/** The newest result, if it is a landing that nobody has seen on the branch yet. */
function unconfirmed(snapshot: Pick<Snapshot, "done" | "early">, control: Control): Result | null {
  const result = newestResult(snapshot)?.message;
  if (!result?.landed) return null;
  const isOpen = result.agentq?.overtook === undefined
    ? result.ticket > (control.confirmed ?? -1)
    : control.announced?.some(({ commit }) => commit === result.landed);
  return isOpen ? result : null;
}

/** The commit to roll the branch forward to, if a partial ref update recorded it as landed. Otherwise null. */
export function unfinishedPublication(snapshot: Snapshot, control: Control): Oid | null {
  const result = unconfirmed(snapshot, control);
  if (result === null || result.landed === snapshot.tip) return null;
  return (result.agentq?.from ?? result.tip) === (snapshot.tip ?? NO_TIP) ? result.landed! : null;
}

/** The tip that the operator accepted, or null once something has landed on it. */
export function acceptedTip(
  snapshot: Pick<Snapshot, "done" | "early">,
  control: Control,
): Oid | null {
  return unconfirmed(snapshot, control) ? null : control.acceptedTip;
}

/** The commit that the branch must contain: `landed` or a tip accepted since. Null if there is none. */
export function anchorOf(
  snapshot: Pick<Snapshot, "done" | "early">,
  control: Control,
  landed: Oid | null,
): Oid | null {
  return acceptedTip(snapshot, control) ?? landed;
}

/**
 * Whether the branch lacks the last landed commit, or the tip that was accepted in its place. `contains` is called only
 * if the branch is not exactly at that commit.
 */
export async function isRewound(
  snapshot: Snapshot,
  control: Control,
  landed: Oid | null,
  contains: (commit: Oid, ancestor: Oid) => Promise<boolean>,
): Promise<boolean> {
  const anchor = anchorOf(snapshot, control, landed);
  if (anchor === null || anchor === snapshot.tip) return false;
  if (unfinishedPublication(snapshot, control) !== null) return false;
  if (snapshot.tip === null) return true;
  return !await contains(snapshot.tip, anchor);
}
