/** Stops the repair of an agent that was taken for dead. If the two submits cross, enqueue/fence.ts lets only one in. */
import { spell } from "../../../../advice/spell.ts";
import { AgentqError } from "../../../../errors.ts";
import { describeTask, fieldsFor } from "../../../clone/tasks/naming.ts";
import { readClaims } from "../../../queue/chain/claims.ts";
import { reopenedTask } from "../../call/inventory.ts";
import type { Admission } from "../admit/types.ts";
import { claimantOf, rivalClaim } from "./claims.ts";
import { LEAVE_REPAIR } from "./objections.ts";

/** @throws `task-taken` while the agent that ran `reopen --take-over` has the task that is reopened here */
export async function assertNotTakenOver({ context, session }: Admission): Promise<void> {
  if (!session?.snapshot.claimsHead) return;
  const task = reopenedTask(context);
  if (!task) return;
  const claims = await readClaims(session.queue, session.snapshot, context.signal);
  const rival = rivalClaim(context, claims, task);
  if (!rival?.takenFrom?.includes(claimantOf(context))) return;
  const command = spell("reopen", { abort: true, branch: null });
  throw new AgentqError(
    "task-taken",
    `nothing was queued: ${rival.by} has taken over the repair of ${describeTask(task)}`,
    { hint: `${LEAVE_REPAIR}, run ${command}`, details: { ...fieldsFor(task), command } },
  );
}
