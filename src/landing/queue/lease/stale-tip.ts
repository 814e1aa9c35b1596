/** Tells a branch that was rewound from a replica that has the newest results, but not yet the branch's last moves. */
import { readPastLag } from "../../../git/transport/stale-reads.ts";
import { landingsOf, newestResult } from "../chain/early.ts";
import { type Queue, readSnapshot, type Snapshot } from "../chain/snapshot.ts";
import { anchorOf, lastLanded, unfinishedPublication } from "./branch-state.ts";
import { readControl } from "./control.ts";

/** How many landings a replica may be behind. */
const MAX_LANDINGS = 64;

/**
 * Reads the queue again while the branch is where it was before a recent landing. No replica would show a commit that
 * the branch never had, so any other snapshot is returned at once.
 */
export function readPastStaleTip(
  queue: Queue,
  first: Snapshot,
  signal?: AbortSignal,
): Promise<Snapshot> {
  const doubtOf = async (snapshot: Snapshot): Promise<string | null> =>
    await showsFormerTip(queue, snapshot, signal)
      ? `${queue.names.branchName} seems to have moved back to ${snapshot.tip ?? "no commit"}`
      : null;
  return readPastLag(queue.origin, first, () => readSnapshot(queue, signal), doubtOf, signal);
}

async function showsFormerTip(
  queue: Queue,
  snapshot: Snapshot,
  signal?: AbortSignal,
): Promise<boolean> {
  const control = await readControl(queue, snapshot.lock, signal);
  const landed = await lastLanded(queue.chains, newestResult(snapshot), signal);
  if (anchorOf(snapshot, control, landed) === snapshot.tip) return false;
  if (unfinishedPublication(snapshot, control) !== null) return false;
  let count = 0;
  for await (const landing of landingsOf(queue.chains, snapshot, signal)) {
    if (landing.tip === snapshot.tip || landing.landed === snapshot.tip) return true;
    if (++count === MAX_LANDINGS) break;
  }
  return false;
}
