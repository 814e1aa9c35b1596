/**
 * One machine that blames the branch may be at fault itself. A lander on another machine then queues the refused tasks
 * again. If the branch fails there too, the new results name both machines, which settles it for every later lander.
 */
import type { Context } from "../../call/context.ts";
import { type LandingSession, stateOrNull } from "../../call/session.ts";
import { findResult } from "../../../queue/chain/early.ts";
import { siteName } from "../../../checks/runs/machine-name.ts";
import { openRunStore, queueKey } from "../../../checks/runs/run-store.ts";
import type { SharedTask } from "../../../clone/tasks/ledger/derive.ts";
import { HOST } from "../../../lander/train/facts.ts";

/** @param refused the tasks that wait for a repair of the tip */
export async function needsSecondOpinion(
  context: Context,
  { origin, queue, snapshot }: LandingSession,
  refused: readonly SharedTask[],
): Promise<boolean> {
  // Each refusal repeats the machines of the one before it.
  const newest = refused.reduce((a, b) => b.last.ticket > a.last.ticket ? b : a);
  const result = await findResult(queue, snapshot, newest.last.ticket, context.signal);
  const [site, ...others] = result?.message.agentq?.broken?.failedOn ?? [];
  if (site === undefined || site === HOST || others.length > 0) return false;
  const state = stateOrNull(context);
  const store = state === null ? null : openRunStore(state, queueKey(origin.url, queue.names.lock));
  return site !== siteName(state, store?.identity);
}
