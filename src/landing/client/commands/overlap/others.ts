/** Tells the work of others from the worktree's own. */
import type { Oid } from "../../../../git/types.ts";
import { holds } from "../../../clone/tasks/holdings.ts";
import { firstTicket, ticketNumbers } from "../../../clone/tasks/naming.ts";
import type { Task } from "../../../clone/tasks/task.ts";
import type { Context } from "../../call/context.ts";
import { worktreeName } from "../../call/session.ts";
import type { Change } from "./changes.ts";

/** Returns a test of whether a task of `branch` is neither the worktree's, nor one that its HEAD is built on. */
export function ofOthers(
  context: Context,
  tasks: readonly Task[],
  branch: string | null,
  head: Oid,
): (task: Pick<Change, "number" | "candidate">) => boolean {
  const worktree = worktreeName(context);
  const own = new Set(
    tasks.filter((task) => task.worktree === worktree && (task.branch ?? branch) === branch)
      .flatMap((task) => [firstTicket(task), ...ticketNumbers(task)]),
  );
  return ({ number, candidate }) =>
    !own.has(number) && !holds(context.repository(), head, candidate);
}
