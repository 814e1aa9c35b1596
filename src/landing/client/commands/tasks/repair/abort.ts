/** `reopen --abort`: leaves a task as it was, and takes the worktree back. */
import { spell } from "../../../../../advice/spell.ts";
import { AgentqError } from "../../../../../errors.ts";
import type { Call } from "../../../call/options.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { REASONS } from "../../../../queue/chain/reasons.ts";
import { requeue } from "../../../submission/requeue.ts";
import { lastTicket, tasksAbove } from "../../../../clone/tasks/task.ts";
import { readNotes, writeNotes } from "../../../../clone/working-copy/switch/notes.ts";
import { undoCarrying } from "./carry.ts";
import { isOnDetour, leaveRepair } from "./detour.ts";
import { about, type Outcome, RESOLVE_MOVED } from "../shared/document.ts";
import { inQueueOf, ownTasks } from "../shared/find.ts";
import type { TaskDocument } from "../shared/schemas.ts";
import { endRepairs, openTaskQueue } from "../shared/withdraw.ts";
import { openWorktree } from "../shared/worktree.ts";

type Context = Call<TaskDocument>;

/** @throws `no-merge-in-progress` */
export async function abortRepair(context: Context): Promise<Outcome> {
  const store = tasksOf(context);
  const opened = await openWorktree(context);
  undoCarrying(context);
  const worktree = { ...opened, notes: readNotes(opened.repository) };
  const { detour } = worktree.notes;
  const task = ownTasks(context).find(({ mark }) => mark === "reopened") ??
    (detour && store.get(detour.task));
  if (!task) {
    throw new AgentqError("no-merge-in-progress", "No task is reopened in this worktree.", {
      hint: `To list your tasks, run ${spell("status")}`,
    });
  }
  const goesBack = await isOnDetour(worktree, task);
  await endRepairs(context);
  // A killed call may have begun to queue the task again.
  const { reason, withdrawn } = lastTicket(task);
  const wasWaiting = (reason === REASONS.cancelled || withdrawn || reason === null && !task.mark) &&
    detour?.was === "waiting" &&
    !detour.resolving;
  if (task.mark === "reopened" && detour?.was === "given-up") {
    await store.record(task.name, { kind: "given-up" });
  }
  const queued = !wasWaiting ? [] : await inQueueOf(context, task, async (call) => {
    const stack = [task, ...tasksAbove(store.list(), task)];
    const done = await requeue(call, await openTaskQueue(call), stack, { ignoresHead: goesBack });
    return done.queued.map(({ name }) => name);
  });
  const conflicts = goesBack ? await leaveRepair(worktree, task) : [];
  if (!goesBack) writeNotes(worktree.repository, { ...worktree.notes, detour: undefined });
  const { branch } = detour?.from ?? worktree.position;
  return {
    outcome: "aborted",
    ...about(task),
    branch,
    queued,
    conflicts,
    hint: conflicts.length > 0 ? RESOLVE_MOVED : null,
  };
}
