/** Urgent tickets land out of order, which landers older than 0.3 would misread. The branch must stop those landers. */
import { AgentqError } from "../../../errors.ts";
import { branchConfigAt, STOP_OLD_LANDERS } from "../../checks/branch-config.ts";
import { readingTip } from "../../workspace/read-tip.ts";
import type { Context } from "../context.ts";
import { type LandingSession, workingRepository } from "../session.ts";

/** The reason why the branch takes no urgent tickets, or null. @throws `config-invalid` */
export async function whyNotUrgent(
  context: Context,
  { origin, queue, snapshot: { tip } }: LandingSession,
): Promise<AgentqError | null> {
  const { signal } = context;
  const clone = origin.objects()
    ? null
    : await workingRepository(context, origin, await origin.shallow?.(signal));
  const config = await readingTip(
    origin,
    tip,
    { clone, signal },
    (objects) => branchConfigAt(objects, tip),
  );
  if (config?.stopsOldLanders !== false) return null;
  return new AgentqError(
    "config-invalid",
    `${queue.names.branchName} takes no urgent tickets, because its agentq.json does not stop older landers`,
    { hint: `${STOP_OLD_LANDERS} Until that change has landed, submit without --urgent.` },
  );
}
