/** Tells a submitter what is known about its ticket without a check. */
import { isAgentqError } from "../../../errors.ts";
import type { Context } from "../../call/context.ts";
import { numberOf, type ResultEntry, type TicketEntry } from "../../chain/chain.ts";
import { findResult, hasResult } from "../../chain/early.ts";
import { REASONS } from "../../chain/reasons.ts";
import { readSnapshot } from "../../chain/snapshot.ts";
import { isEnabled } from "../../checks/requires.ts";
import type { DutyOptions } from "../../lander/lander-options.ts";
import { configAt } from "../prepare/advice.ts";
import type { Queued } from "../types.ts";

/**
 * Refuses this clone's ticket if it is doomed. The ticket is first merged in the clone, without the queue's history,
 * so that a good ticket costs no request other than for the tip.
 * @returns the result, `mergeable` if the tip accepts the ticket, or null if the answer is left to a lander
 */
export async function answerPromptly(
  context: Context,
  queued: Queued,
  lander: DutyOptions,
): Promise<ResultEntry | "mergeable" | null> {
  const { signal } = context;
  const { origin, queue, snapshot: { tip } } = queued.session;
  try {
    const ticket = await ticketToJudge(context, queued);
    if (ticket === null) return null;
    const { createCloneWorkspace } = await import("../../workspace/clone-workspace.ts");
    const clone = createCloneWorkspace(origin, context.repository(), { noTicketCommands: false });
    if ((await clone.admit(ticket, tip, signal))?.verdict !== "refused") {
      const merge = await clone.merge(ticket, tip, signal);
      if (merge.verdict === "ready" || merge.reason === REASONS.nothing) return "mergeable";
    }
    const { createSession } = await import("../../lander/session.ts");
    const { refuseEarly } = await import("../../lander/early/refuse.ts");
    const now = await refuseEarly(createSession(queue, lander), await readSnapshot(queue, signal));
    const result = await findResult(queue, now, queued.ticket, signal);
    // Only the lander's loop knows whether a recorded landing has reached the branch.
    const isRefusal = result?.message.candidate === ticket.message.candidate &&
      !result.message.landed;
    return isRefusal ? result : null;
  } catch (error) {
    signal.throwIfAborted();
    if (!isAgentqError(error)) throw error;
    return null;
  }
}

/** Null unless the ticket waits, the clone has its commit, and the settings that the clone knows ask for an answer. */
async function ticketToJudge(
  context: Context,
  { session: { queue, snapshot }, ticket, entry }: Queued,
): Promise<TicketEntry | null> {
  const { tip, queue: head } = snapshot;
  const objects = context.repositoryOrNull()?.objects;
  if (!objects || tip === null || hasResult(snapshot, ticket)) return null;
  if (!entry && ticket > numberOf(head)) return null;
  entry ??= await queue.chains.find("queue", head!, ticket, context.signal);
  const { candidate } = entry.message;
  if (!objects.has(candidate)) return null;
  const config = await configAt(objects, objects.has(tip) ? tip : candidate);
  return config && isEnabled(config, "promptRefusals") ? entry : null;
}
