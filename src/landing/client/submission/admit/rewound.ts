/** Finds out, without a lander, whether the queue is stopped because the branch lost a landed commit. */
import { newestResult } from "../../../queue/chain/early.ts";
import { readSnapshot } from "../../../queue/chain/snapshot.ts";
import { branchRewound } from "../../../lander/loop/rewound.ts";
import { anchorOf, isRewound, lastLanded } from "../../../queue/lease/branch-state.ts";
import { readControl } from "../../../queue/lease/control.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, reaches } from "../../call/session.ts";
import { readPastStaleTip } from "../../../queue/lease/stale-tip.ts";

/** @throws `branch-rewound` */
export async function assertNotRewound(
  context: Context,
  { queue, snapshot, origin }: LandingSession,
): Promise<void> {
  const { signal } = context;
  const contains = (commit: string, ancestor: string) => reaches(context, origin, commit, ancestor);
  for (let looks = 1;; looks++) {
    const landed = await lastLanded(queue.chains, newestResult(snapshot), signal);
    if (landed === null || landed === snapshot.tip) return;
    const control = await readControl(queue, snapshot.lock, signal);
    if (!await isRewound(snapshot, control, landed, contains)) return;
    if (looks > 1) {
      const anchor = anchorOf(snapshot, control, landed)!;
      throw branchRewound(queue, snapshot, { anchor, landed });
    }
    // Refs are not advertised atomically, so a concurrent landing can look like a rewind. Read them again.
    snapshot = await readPastStaleTip(queue, await readSnapshot(queue, signal), signal);
  }
}
