/** Where the loop saves a round trip while its own ticket is the only one in the queue. */
import type { Snapshot } from "../../queue/chain/snapshot.ts";
import { release, type Session } from "./session.ts";
import type { Action } from "./view.ts";

export const anything = (_action: Action): boolean => true;

/** These change no ref. A run belongs to its commit, so one on an outdated tip is only stopped again. */
export const startsRun = (action: Action): boolean => action.do === "start" || action.do === "note";

/**
 * The push is leased on the branch, the results and the lock, so it loses to a pause, a cancellation or a direct push.
 * It may only miss a ticket of the last few seconds, which then comes second.
 */
export const publishesPass = (action: Action): boolean =>
  action.do === "note" || action.do === "take" && action.lazily === true ||
  action.do === "publish" && action.news === null &&
    action.line.every(({ state }) => state === "passed");

function hasLoneTicket({ queue, host, options }: Session, snapshot: Snapshot): boolean {
  return queue.chains.isRemote() && host === null && snapshot.unacked === 1 &&
    snapshot.next === options.until;
}

/** Whether the waiter has woken because its run has ended. It has read `snapshot` within one sleep. */
export const hasLoneVerdict = (session: Session, snapshot: Snapshot): boolean =>
  hasLoneTicket(session, snapshot) && session.tools?.local.hasChanged() === true;

/** Whether the holder has landed the only ticket of `snapshot`. The first result is read back, since its ref may be hidden. */
export function isDone(session: Session, snapshot: Snapshot | null): boolean {
  const control = session.seat.held()?.control();
  return snapshot !== null && snapshot.done !== null && hasLoneTicket(session, snapshot) &&
    control?.confirmed === snapshot.next && control.tip !== snapshot.tip;
}

/** The release needs a push of its own, which confirms the landing (branch-state.ts). The last read goes beside it. */
export async function releaseAndRead(
  session: Session,
  read: () => Promise<Snapshot>,
): Promise<Snapshot> {
  const released = release(session);
  const snapshot = await read().finally(() => released);
  if (snapshot.unacked === 0 && snapshot.tip === snapshot.done?.message.landed) return snapshot;
  session.examinesBranch = true;
  return await read();
}
