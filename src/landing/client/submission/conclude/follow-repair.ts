/** Once another clone has landed a task, its author's worktree still has the version that was refused. */
import { spell } from "../../../../advice/spell.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";
import { holds } from "../../../clone/tasks/holdings.ts";
import { describeTask } from "../../../clone/tasks/naming.ts";
import { lastTicket, type Task } from "../../../clone/tasks/task.ts";
import { recordOf } from "./step.ts";
import { updateClone } from "./update-clone.ts";

/**
 * Moves the clone from its own version to the landing, unless that would take away changes which the repair left out.
 * Returns the task, if another clone has queued it.
 */
export async function followRepair(
  context: Context,
  session: LandingSession,
  document: ResultDocument,
): Promise<Task | undefined> {
  const task = document.landed ? recordOf(context, session.queue, document) : undefined;
  if (!task || !lastTicket(task).isForeign) return undefined;
  const own = task.tickets.findLast(({ isForeign, after }) => !isForeign && !after);
  if (own && !document.dropped) {
    await updateClone(context, session, { ...document, candidate: own.candidate });
  }
  return task;
}

/** Null unless HEAD has a version of one of these tasks that another clone's landing has replaced. */
export function adviceOnOutdated(
  context: Context,
  tasks: readonly Task[],
): { hint: string; command: string } | null {
  const clone = context.repository();
  const head = clone.head().oid;
  if (clone.workTree === null || head === null) return null;
  const outdated = tasks.findLast((task) => {
    const { isForeign, landed, candidate } = lastTicket(task);
    if (!isForeign || !landed || holds(clone, head, landed)) return false;
    return !holds(clone, head, candidate) &&
      task.tickets.some((one) => holds(clone, head, one.candidate));
  });
  if (outdated === undefined) return null;
  const command = spell("sync");
  const fact = `This worktree has ${describeTask(outdated)} as it was before its repair.`;
  return { hint: `${fact} To get the version that landed, run ${command}`, command };
}
