/** Moves a new task off a version of its parent that another clone has replaced, and that will never land. */

import { type Oid } from "../../../../git/types.ts";
import { tasksOf } from "../../call/tasks.ts";
import { holds } from "../../../clone/tasks/holdings.ts";
import { labelOf } from "../../../clone/tasks/naming.ts";
import { successorOf } from "../../../clone/tasks/position.ts";
import { taskState } from "../../../clone/tasks/task.ts";
import { replayTask } from "../../../clone/working-copy/rebuild/restack.ts";
import { isManagedByJj } from "../../../clone/working-copy/state.ts";
import { lazily } from "../../call/lazily.ts";
import { type Admitted } from "../admit/types.ts";
import { trackBranch } from "../conclude/results.ts";
import { moveWorktree } from "../requeue.ts";

/** Returns the moved commit, which is checked out. Null if the task is in its place, or has a conflict there. */
export async function moveOntoRepair(
  { admission: { context, session }, task }: Admitted,
): Promise<Oid | null> {
  const { signal, progress } = context;
  const store = tasksOf(context);
  const { clone } = store;
  const tip = session?.snapshot.tip;
  const { head, below } = task!;
  const { name, commit: base } = below.at(-1)!;
  const parent = store.get(name)!;
  const isReplaced = parent.tickets.some(({ candidate }) => candidate === base) &&
    !holds(clone, parent.head, base);
  const isGoing = ["waiting", "landed"].includes(taskState(parent));
  if (
    !session || !tip || !isReplaced || !isGoing || clone.head().oid !== head || isManagedByJj(clone)
  ) return null;

  if (!clone.objects.has(tip)) await session.origin.fetch([tip], clone.objects, { signal });
  await trackBranch(context, session);
  const tasks = store.list();
  const onto = successorOf(tasks, name)?.head ?? tip;
  const moved = await lazily(
    context,
    () => replayTask({ clone, tasks, tip, signal }, { base, head }, onto),
  );
  if (moved === null) return null;
  await moveWorktree(context, head, moved);
  progress.line(`moved your change onto another clone's repair of ${labelOf(parent)}`);
  return moved;
}
