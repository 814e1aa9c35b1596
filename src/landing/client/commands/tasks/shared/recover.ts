/** Makes the damaged records of a clone again from the origin. */
import fs from "node:fs";
import { AgentqError, isAgentqError } from "../../../../../errors.ts";
import type { Context } from "../../../call/context.ts";
import { printableRemote } from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { openQueue } from "../../../../queue/chain/snapshot.ts";
import { ledgerFrom } from "../../../submission/sharing/lookup.ts";
import { TASK_REFS } from "../../../../clone/tasks/store.ts";
import { queuedBranches } from "../../../../queue/chain/names.ts";

/**
 * @param onLost receives the error's text instead, for a command that only reads
 * @throws `io-error` for a task that the origin has never seen, because its work would be taken for another's
 */
export async function recoverTasks(
  context: Context,
  onLost?: (text: string) => void,
): Promise<void> {
  if (context.repositoryOrNull() === null) return;
  const store = tasksOf(context);
  if (store.damaged().length === 0) return;
  try {
    await importDamaged(context);
  } catch (error) {
    if (!isAgentqError(error) || store.damaged().some(({ path }) => fs.existsSync(path))) {
      throw error;
    }
  }
  // A submit that is killed between a task's ref and its record has sent nothing.
  for (const { name, path } of store.damaged().filter((one) => fs.existsSync(one.path))) {
    const message = `${path} is damaged, and the origin does not have the task's last commit`;
    const hint =
      `Delete that file, and submit the work again. ${TASK_REFS}${name} has its commits.`;
    if (onLost === undefined) {
      throw new AgentqError("io-error", message, { hint, details: { path } });
    }
    onLost(`${message}. ${hint}`);
  }
}

async function importDamaged(context: Context): Promise<void> {
  const { namespace, signal } = context;
  const { importTask } = await import("../../../../clone/tasks/import.ts");
  const [store, origin, remote] = [
    tasksOf(context),
    await context.origin(),
    printableRemote(context),
  ];
  const { refs } = await origin.refs([`${namespace}/`], signal);
  for (const branch of queuedBranches(namespace, refs.keys())) {
    const view = { ...await openQueue(origin, { namespace, branch, remote, signal }), remote };
    const damaged = store.damaged();
    // The ledger has parents first.
    for (const task of (await ledgerFrom(context, view, { from: 0 })).tasks) {
      for (const { name, head } of damaged) {
        const row = task.rows.findLast(({ candidate }) => candidate === head);
        if (row && !store.get(name)) {
          await importTask(store, view, task, signal, { name, worktree: row.worktree ?? null });
        }
      }
    }
  }
}
