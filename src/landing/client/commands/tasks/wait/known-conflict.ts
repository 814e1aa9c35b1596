/** Finds a conflict that the agent can resolve now, instead of waiting for its refusal. */
import { landerOptionsOf } from "../../../call/lander-setup.ts";
import { numberOf } from "../../../../queue/chain/chain.ts";
import { unlessFailed } from "../../../call/optional.ts";
import { ticketEntry } from "../../../call/session.ts";
import { resolvingTask } from "../../../submission/resolution/admit.ts";
import { withQueueFlags } from "../shared/find.ts";
import type { Survey } from "./survey.ts";
import type { Conflict, Item } from "./view.ts";

/** The first of the `candidates` that conflicts with a ticket ahead. Errors are left to the wait. */
export async function knownConflict(
  surveys: readonly Pick<Survey, "call" | "session" | "items">[],
  candidates: readonly Item[],
  options: Parameters<typeof landerOptionsOf>[1],
): Promise<Conflict | null> {
  for (const { call, session, items } of surveys) {
    const { snapshot } = session;
    for (const { task, ticket } of items.filter((item) => candidates.includes(item))) {
      if (!task || resolvingTask(call)) continue;
      if (ticket === null || ticket <= snapshot.next || ticket > numberOf(snapshot.queue)) continue;
      const { predictConflict } = await import("../../../submission/feedback/ticket-ahead.ts");
      const conflict = await unlessFailed(call, null, async () => {
        const own = await ticketEntry(call, session, ticket);
        const lander = landerOptionsOf(call, options, session);
        return await withQueueFlags(call, () => predictConflict(call, session, task, own, lander));
      });
      if (conflict) return { task, ...conflict };
    }
  }
  return null;
}
