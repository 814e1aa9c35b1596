/** Work that was submitted above a failed task may have been its fix. Only the agent knows. */
import { spell } from "../../../../advice/spell.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";
import type { ResultDocument } from "../../../reports/documents/result-schema.ts";
import { firstTicket } from "../../../clone/tasks/naming.ts";
import {
  isCalledOff,
  lastTicket,
  type Task,
  tasksAbove,
  tasksBelow,
  taskState,
} from "../../../clone/tasks/task.ts";

/** The command that makes one task of a failed one and the next above it. @param reported either of the two */
export function offerToCombine(tasks: readonly Task[], reported: Task): ResultDocument["combine"] {
  const failed = taskState(reported) === "blocked" ? tasksBelow(tasks, reported)[0] : reported;
  if (!failed || taskState(failed) !== "refused") return undefined;
  const { reason, closed, branchWasBroken } = lastTicket(failed);
  if (closed || branchWasBroken || reason === REASONS.approval || reason === REASONS.merge) {
    return undefined;
  }
  const above = failed === reported ? tasksAbove(tasks, failed)[0] : reported;
  if (above?.base !== failed.head || above.mark || isCalledOff(above)) return undefined;
  const number = firstTicket(above);
  if (number === undefined || above.worktree !== failed.worktree) return undefined;
  const command = spell("submit", {
    candidate: above.head.slice(0, 12),
    include: failed.head.slice(0, 12),
    title: failed.title,
    again: true,
    key: above.flags.key ?? null,
  });
  return { failed: firstTicket(failed)!, fix: number, command };
}
