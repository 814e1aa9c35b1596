/** Finds the task that `reopen --key` or `abandon --key` means, in a clone that may never have seen it. */
import { recordOfShared } from "../../../../clone/tasks/import.ts";
import type { Task } from "../../../../clone/tasks/task.ts";
import { ELSEWHERE } from "../../../../clone/tasks/worktree-id.ts";
import { assertValidKey } from "../../../call/key.ts";
import type { Call } from "../../../call/options.ts";
import { withBranchOf } from "../../../call/queue-for.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { findInLedger, type importStack } from "../../../submission/sharing/import.ts";
import { findKey } from "../../overview/find-key.ts";

export interface Named {
  readonly task: Task;
  /** No worktree of this clone has the task. */
  readonly isOthers: boolean;
  /** False if `task` stands in for the one that the caller named. */
  readonly isExact: boolean;
}

/**
 * @param take records another clone's task here
 * @throws `task-unknown`
 */
export async function taskWithKey<Document>(
  context: Call<Document>,
  key: string,
  take: typeof importStack,
): Promise<Named> {
  assertValidKey(key);
  const { call, session, task: { ticket } } = await findKey(context, key);
  return await withBranchOf(call, async () => {
    const { ledger, task: shared } = await findInLedger(call, session, ticket);
    const record = (): Task | undefined => recordOfShared(tasksOf(call), session.queue, shared);
    const own = record();
    if (own && own.worktree !== ELSEWHERE) return { task: own, isOthers: false, isExact: true };
    const task = await take(call, session, ledger, shared);
    return { task, isOthers: true, isExact: task.name === record()?.name };
  });
}
