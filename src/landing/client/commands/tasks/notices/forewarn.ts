/** Ends `wait N` early to show the unconfirmed failure of the worktree's own task. Like a bare `wait`, it does so once. */
import { noteShown, taskQueueOf } from "../../../../clone/tasks/events.ts";
import { isInQueue, lastTicket, taskState } from "../../../../clone/tasks/task.ts";
import type { Queue } from "../../../../queue/chain/snapshot.ts";
import { tasksOf } from "../../../call/tasks.ts";
import type { Ending } from "../../../submission/ending.ts";
import type { Pipeline } from "../../../submission/types.ts";
import { ownTasks } from "../shared/find.ts";
import { isFailureDue, repairIfCause } from "../wait/repair-offer.ts";

export async function withForewarning(
  pipeline: Pipeline,
  { queue, ticket }: { readonly queue: Queue; readonly ticket: number },
  follow: (pipeline: Pipeline) => Promise<Ending>,
): Promise<Ending> {
  const { context, options } = pipeline;
  const task = context.repositoryOrNull() &&
    ownTasks(context).find((one) =>
      isInQueue(one, taskQueueOf(queue)) && taskState(one) === "waiting" &&
      lastTicket(one).ticket === ticket && !lastTicket(one).forewarned
    );
  if (!task) return await follow(pipeline);

  let isFailing = false;
  const ending = await follow({
    ...pipeline,
    options: {
      ...options,
      stopsAt(_, doubt): boolean {
        if (doubt && isFailureDue(doubt, [ticket])) isFailing = true;
        return isFailing;
      },
    },
  });
  if (!isFailing) return ending;
  const { document } = ending;
  return {
    ...ending,
    ...document.outcome === "queued" &&
      { document: { ...document, advice: [repairIfCause(task)] } },
    async settle(isReceived) {
      await ending.settle(isReceived);
      await noteShown(tasksOf(context), task, { of: "failure" });
    },
  };
}
