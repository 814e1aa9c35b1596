/** Finds a conflict that the agent can resolve now, instead of waiting for its refusal. */
import { isAgentqError } from "../../../../errors.ts";
import { landerOptionsOf } from "../../call/lander-setup.ts";
import { numberOf } from "../../../queue/chain/chain.ts";
import { isEnabled } from "../../../settings/requires.ts";
import { resolvingTask } from "../../submission/resolution/admit.ts";
import { lastTicket, type Task } from "../../../clone/tasks/task.ts";
import { withQueueFlags } from "./find.ts";
import type { Survey } from "./survey.ts";

/** The first followed task that conflicts with a ticket ahead, unless `wait` has shown that. Errors are left to the wait. */
export async function knownConflict(
  surveys: readonly Survey[],
  options: Parameters<typeof landerOptionsOf>[1],
): Promise<{ task: Task; fact: string; offer: string } | null> {
  for (const { call, session, items } of surveys) {
    const { queue, snapshot } = session;
    for (const { task, step } of items) {
      if (!task || step.do !== "follow" || !isEnabled(task, "conflictNotice")) continue;
      const { ticket, conflictShown, isForeign } = lastTicket(task);
      if (conflictShown || isForeign || resolvingTask(call)) continue;
      if (ticket === null || ticket <= snapshot.next || ticket > numberOf(snapshot.queue)) continue;
      const { predictConflict } = await import("../../submission/feedback/ticket-ahead.ts");
      try {
        const own = await queue.chains.find("queue", snapshot.queue!, ticket, call.signal);
        const lander = landerOptionsOf(call, options, session);
        const conflict = await withQueueFlags(
          call,
          () => predictConflict(call, session, task, own, lander),
        );
        if (conflict) return { task, ...conflict };
      } catch (error) {
        if (call.signal.aborted || !isAgentqError(error)) throw error;
      }
    }
  }
  return null;
}
