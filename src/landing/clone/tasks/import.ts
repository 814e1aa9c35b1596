/** Makes a clone's records of tasks from the origin, so that `reopen` and `submit` work on them as on its own. */
import { isAgentqError, orElse } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { landingsOf } from "../../queue/chain/early.ts";
import type { Queue } from "../../queue/chain/snapshot.ts";
import { marksOf } from "../../integrate/provenance/commits.ts";
import { findRewrites } from "../../integrate/provenance/landed.ts";
import { requestOf } from "../outbox/request.ts";
import { createWorkingObjects } from "../../queue/objects/working-objects.ts";
import { alternativesIn, originalOf } from "./alternatives.ts";
import { taskQueueOf } from "./events.ts";
import { holds, unlandedCommits } from "./holdings.ts";
import { taskFlagsOf, union } from "./inherit.ts";
import { isUnfinished, type Ledger, parentLink, type SharedTask } from "./ledger/derive.ts";
import type { QueueView } from "./ledger/read.ts";
import { subjectsOf, titleOf } from "./new-work.ts";
import { sharedTaskOf } from "./refresh.ts";
import type { TaskStore } from "./store.ts";
import type { Version } from "./task-event.ts";
import { findTasks, isInQueue, type Task } from "./task.ts";
import { ELSEWHERE } from "./worktree-id.ts";

/** The fields of a record that describe the task's newest version. It fetches the commits that the origin still has. */
export async function versionOf(
  store: TaskStore,
  { queue, snapshot }: QueueView,
  task: SharedTask,
  signal: AbortSignal | undefined,
): Promise<Version> {
  const { clone } = store;
  const { tip } = snapshot;
  const [original] = alternativesIn(task.tickets);
  const { message } = await queue.chains.find("queue", snapshot.queue!, original!.ticket!, signal);
  const request = requestOf(message);
  const missing = union(tip ? [tip] : [], task.rows.map(({ candidate }) => candidate))
    .filter((oid) => !clone.objects.has(oid));
  if (missing.length > 0 && !store.isCopy) {
    await queue.origin.fetch(missing, clone.objects, { signal });
  }

  const owned: Oid[][] = [];
  for (
    const { candidate, after = [] } of task.rows.filter((row) => originalOf(row) === row.ticket)
  ) {
    const landed = task.state === "landed" || store.isCopy
      ? []
      : await landedBelow(clone, { queue, snapshot }, candidate, signal);
    const others = [...after.map(({ commit }) => commit), ...landed];
    owned.push(
      unlandedCommits(clone, [], candidate, tip)
        .filter((oid) => !others.some((other) => holds(clone, other, oid))),
    );
  }
  const commits = union(...owned);
  const link = parentLink(request.after);
  const parent = link &&
    findTasks(store.list(), link.ticket).find((one) => isInQueue(one, taskQueueOf(queue)));
  const subject = request.subject ?? subjectsOf(clone, [request.candidate])[0]!;
  // The subject of a task's ticket is the title that its clone chose.
  const intended = request.task === undefined ? [] : [subject];
  return {
    title: message.agentq?.title ?? titleOf(clone, commits, subject, { intended }),
    flags: taskFlagsOf(request),
    head: original!.candidate,
    base: link?.commit ?? null,
    parent: parent?.name ?? null,
    commits,
    marks: commits.flatMap((oid) => orElse([], () => marksOf(clone.objects, oid))),
    unattended: request.unattended,
  };
}

/** The squashed or rebased candidates that share commits with this one. A resolution has those of its original. */
async function landedBelow(
  clone: Repository,
  { queue, snapshot }: QueueView,
  candidate: Oid,
  signal: AbortSignal | undefined,
): Promise<Oid[]> {
  const { origin } = queue;
  const { tip } = snapshot;
  if (tip === null) return [];
  const objects = createWorkingObjects(origin, clone.objects);
  try {
    const landings = () => landingsOf(queue.chains, snapshot, signal);
    const landed = [...(await findRewrites(objects, tip, candidate, landings, signal)).values()];
    const missing = landed.filter((oid) => !clone.objects.has(oid));
    if (missing.length > 0) await origin.fetch(missing, clone.objects, { signal });
    return landed;
  } catch (error) {
    // The origin may have purged the candidate.
    if (!isAgentqError(error, "object-missing")) throw error;
    return [];
  }
}

/** The task, the unfinished ones above it, and all that those were built on, parents first. */
export function stackAround(ledger: Ledger, task: SharedTask): SharedTask[] {
  const above = new Set([task]);
  for (const { id } of above) {
    for (const one of ledger.tasks) if (one.parent === id && isUnfinished(one)) above.add(one);
  }
  const [visited, ordered] = [new Set<SharedTask>(), [] as SharedTask[]];
  function visit(one: SharedTask | undefined): void {
    if (one === undefined || visited.has(one)) return;
    visited.add(one);
    for (const { ticket, original } of one.state === "landed" ? [] : one.row.after ?? []) {
      if (original === undefined) visit(ledger.taskOf(ticket));
    }
    ordered.push(one);
  }
  above.forEach(visit);
  return ordered;
}

/** The clone's record of a task of the ledger. */
export const recordOfShared = (
  store: TaskStore,
  queue: Queue,
  task: SharedTask,
): Task | undefined =>
  store.list().find((one) =>
    isInQueue(one, taskQueueOf(queue)) && sharedTaskOf({ tasks: [task] }, one)
  );

/**
 * Records a task under its id, unless the clone has it. It belongs to no worktree until one reopens it.
 * @param own overrides that, for a task of this clone whose record was lost
 */
export async function importTask(
  store: TaskStore,
  view: QueueView & { readonly remote: string },
  task: SharedTask,
  signal: AbortSignal | undefined,
  own?: Pick<Task, "name" | "worktree">,
): Promise<Task> {
  const known = recordOfShared(store, view.queue, task);
  if (known) return known;
  const { url, namespace, branch, isDefault = false } = taskQueueOf(view.queue);
  const id = task.row.task ?? task.id;
  const imported = { number: task.number, author: task.rows[0]!.author };
  return await store.create({
    ...{ id, url, namespace, branch, isDefault, remote: view.remote },
    ...await versionOf(store, view, task, signal),
    ...own ?? { worktree: ELSEWHERE, imported },
    ...(task.state === "landed" && !task.last.landed && { mark: "included" }),
    tickets: task.tickets.map((one) => ({ ...one, seen: !own && one.reason !== null })),
  }, (other) => other.id === id);
}
