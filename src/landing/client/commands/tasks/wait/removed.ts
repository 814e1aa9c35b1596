/**
 * Before `wait` says that all work has landed, this makes sure that the branch still descends from each landing.
 *
 *   it does not ─▶ the rewritten branch has the change ─▶ the landing stands
 *                  the force-push has stopped the queue ─▶ every `wait` fails, until it is undone or accepted
 *                  otherwise ─▶ one `wait` fails
 */
import { isAgentqError } from "../../../../../errors.ts";
import { isAncestor } from "../../../../../git/history/history.ts";
import { readPastLag } from "../../../../../git/transport/stale-reads.ts";
import type { ObjectReader, Oid } from "../../../../../git/types.ts";
import { noteShown } from "../../../../clone/tasks/events.ts";
import { describeTask } from "../../../../clone/tasks/naming.ts";
import { lastTicket, type Task } from "../../../../clone/tasks/task.ts";
import { summaryOf } from "../../../../integrate/provenance/commits.ts";
import { survivorOf } from "../../../../integrate/provenance/reverts.ts";
import { hasResult } from "../../../../queue/chain/early.ts";
import { readSnapshot, type Snapshot } from "../../../../queue/chain/snapshot.ts";
import { unfinishedPublication } from "../../../../queue/lease/branch-state.ts";
import { readControl } from "../../../../queue/lease/control.ts";
import { readPastStaleTip } from "../../../../queue/lease/stale-tip.ts";
import { readingTip } from "../../../../queue/objects/read-tip.ts";
import type { Context } from "../../../call/context.ts";
import { type LandingSession, reaches } from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { withQueueFlags } from "../shared/find.ts";
import type { Verdict } from "./view.ts";

export interface Removal {
  readonly tasks: readonly Task[];
  readonly verdict: Verdict;
}

/** The commit from which the branch must descend. */
const anchorOf = (task: Task): Oid =>
  lastTicket(task).revertWatch?.keptAt ?? lastTicket(task).landed!;

const ifMissing = <T>(value: T) => (error: unknown): T | Promise<never> =>
  isAgentqError(error, "object-missing") ? value : Promise.reject(error);

/** @param watched the landed tasks of one worktree in this queue */
export async function findRemoval(
  context: Context,
  opened: LandingSession,
  watched: readonly Task[],
): Promise<Removal | null> {
  const untold = watched.filter((task) => !lastTicket(task).revertWatch?.isRemovalShown);
  const doubted = await outsideHistory(context, opened, untold);
  if (doubted.length === 0) return null;
  const session = await pastLag(context, opened, doubted);
  const { tip } = session.snapshot;
  const tasks: Task[] = [];
  for (const task of await outsideHistory(context, session, doubted)) {
    if (await isKept(context, session, task)) {
      const result = { is: "kept", at: tip! } as const;
      await tasksOf(context).record(task.name, {
        kind: "result-read",
        key: lastTicket(task),
        result,
      });
    } else tasks.push(task);
  }
  if (tasks.length === 0) return null;
  return { tasks, verdict: await verdictOn(context, session, tasks) };
}

/** A branch that is gone has none, because it may have been merged or renamed. */
async function outsideHistory(
  context: Context,
  { origin, snapshot: { tip } }: LandingSession,
  tasks: readonly Task[],
): Promise<Task[]> {
  if (tip === null) return [];
  const newestFirst = tasks.toSorted((a, b) => lastTicket(b).ticket! - lastTicket(a).ticket!);
  // Each walk begins where the last has ended, so that the history is read once.
  function unproven(objects: ObjectReader): Task[] {
    let from = tip!;
    return newestFirst.filter((task) => {
      if (!isAncestor(objects, anchorOf(task), from)) return true;
      from = anchorOf(task);
      return false;
    });
  }
  const place = { clone: context.repository(), signal: context.signal };
  const rest = await readingTip(origin, tip, place, unproven).catch(ifMissing(null));
  const outside: Task[] = [];
  for (const task of rest ?? newestFirst) {
    // A purge takes removed commits off the origin.
    if (!await reaches(context, origin, tip, anchorOf(task)).catch(ifMissing(false))) {
      outside.unshift(task);
    }
  }
  return outside;
}

/** The session with the tip that the branch is going to have, if a replica lags or a push was applied in part. */
async function pastLag(
  { signal }: Context,
  session: LandingSession,
  tasks: readonly Task[],
): Promise<LandingSession> {
  const { origin, queue } = session;
  const doubtOf = (snapshot: Snapshot): string | null =>
    tasks.every((task) => hasResult(snapshot, lastTicket(task).ticket!))
      ? null
      : "the origin lacks the result of a task that has landed";
  const read = (): Promise<Snapshot> => readSnapshot(queue, signal);
  const withResults = await readPastLag(origin, await read(), read, doubtOf, signal);
  const snapshot = await readPastStaleTip(queue, withResults, signal);
  const control = await readControl(queue, snapshot.lock, signal);
  const tip = unfinishedPublication(snapshot, control) ?? snapshot.tip;
  return { ...session, snapshot: { ...snapshot, tip }, lastTip: () => tip };
}

/** Whether the tip has the task's change, or its history has a copy of the landing. */
async function isKept(context: Context, session: LandingSession, task: Task): Promise<boolean> {
  const { origin, snapshot: { tip } } = session;
  const { landingOfTicket, presenceOnBranch } = await import(
    "../../../submission/sharing/on-branch.ts"
  );
  const landed = lastTicket(task).landed!;
  const recorded = await landingOfTicket(context, session, lastTicket(task).ticket!);
  const landing = recorded?.landed === landed ? recorded : null;
  if (landing && (await presenceOnBranch(context, session, landing)).isPresent) return true;
  const place = { clone: context.repository(), signal: context.signal };
  const hasCopy = (objects: ObjectReader): boolean => {
    const before = landing ? summaryOf(objects, landing.tip).tree : undefined;
    return survivorOf(objects, tip!, landed, before) !== undefined;
  };
  return await readingTip(origin, tip, place, hasCopy).catch(ifMissing(false)) ?? false;
}

async function verdictOn(
  context: Context,
  session: LandingSession,
  tasks: readonly Task[],
): Promise<Verdict> {
  const { assertNotRewound } = await import("../../../submission/admit/rewound.ts");
  const { syncOfHead } = await import("../../../call/inventory.ts");
  const branch = session.queue.names.branchName;
  const facts = tasks.map((task) =>
    `${describeTask(task)} landed, but a force-push has removed it from ${branch}.`
  );
  try {
    await withQueueFlags(context, () => assertNotRewound(context, session));
  } catch (error) {
    if (!isAgentqError(error, "branch-rewound")) throw error;
    // Nothing records whether the force-push was intended, so a script gets no command to obey.
    return { outcome: "refused", hint: [...facts, error.hint].join("\n"), command: null };
  }
  for (const task of tasks) await noteShown(tasksOf(context), task, { of: "removal" });
  const command = withQueueFlags(context, () => syncOfHead(context, branch));
  const advice =
    `Make that change again only if the user asks you to. To go on without it, run ${command}`;
  return { outcome: "refused", hint: [...facts, advice].join("\n"), command };
}
