/** Ends `wait N` early to show the unconfirmed failure of the worktree's own task. Like a bare `wait`, it does so once. */
import { noteShown, taskQueueOf } from "../../../clone/tasks/events.ts";
import { isInQueue, lastTicket, taskState } from "../../../clone/tasks/task.ts";
import type { Queue } from "../../../queue/chain/snapshot.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";
import type { Call } from "../../call/options.ts";
import { tasksOf } from "../../call/tasks.ts";
import type { Pipeline } from "../../submission/types.ts";
import { ownTasks } from "./find.ts";
import { isFailureDue, repairIfCause } from "./repair-offer.ts";

export async function withForewarning(
  pipeline: Pipeline,
  { queue, ticket }: { readonly queue: Queue; readonly ticket: number },
  follow: (pipeline: Pipeline) => Promise<ResultDocument>,
): Promise<ResultDocument> {
  const { context, options } = pipeline;
  const task = context.repositoryOrNull() &&
    ownTasks(context).find((one) =>
      isInQueue(one, taskQueueOf(queue)) && taskState(one) === "waiting" &&
      lastTicket(one).ticket === ticket && !lastTicket(one).forewarned
    );
  if (!task) return await follow(pipeline);

  let isFailing = false;
  const withOffer = (document: ResultDocument): ResultDocument =>
    isFailing && document.outcome === "queued"
      ? { ...document, advice: [repairIfCause(task)] }
      : document;
  const call: Call<ResultDocument> = Object.create(context);
  call.report = (document, details) => context.report(withOffer(document), details);
  const document = await follow({
    ...pipeline,
    context: call,
    options: {
      ...options,
      stopsAt(_, doubt): boolean {
        if (doubt && isFailureDue(doubt, [ticket])) isFailing = true;
        return isFailing;
      },
    },
  });
  if (isFailing) await noteShown(tasksOf(context), task, { of: "failure" });
  return withOffer(document);
}
