/**
 * A repair is a detour. `reopen` notes where the worktree was, and the repair's `submit` takes it back there.
 *
 *   t1───t2───edits    reopen t1    t1───fix    submit    t1'───t2'───edits
 */
import { spell } from "../../../../../advice/spell.ts";
import { AgentqError } from "../../../../../errors.ts";
import type { Repository } from "../../../../../git/repository/repository.ts";
import { headTree } from "../../../../../git/worktree/status.ts";
import type { Context } from "../../../call/context.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { resolvingTask } from "../../../submission/resolution/admit.ts";
import { holdingsAt, holds, holdsTask } from "../../../../clone/tasks/holdings.ts";
import { labelIn, labelOf } from "../../../../clone/tasks/naming.ts";
import { continuesReopened } from "../../../../clone/tasks/reopened.ts";
import type { TaskStore } from "../../../../clone/tasks/store.ts";
import {
  awaitsApproval,
  isOpen,
  lastTicket,
  type Task,
  tasksBelow,
  taskState,
} from "../../../../clone/tasks/task.ts";
import { backupOf } from "../../../../clone/working-copy/discard.ts";
import { type Draft, listDrafts } from "../../../../clone/working-copy/switch/drafts.ts";
import {
  readNotes,
  type WorktreeNotes,
  writeNotes,
} from "../../../../clone/working-copy/switch/notes.ts";
import { countedIn } from "../../../../clone/tasks/copies.ts";
import { worktreeName } from "../../../call/session.ts";
import { ANY_BRANCH, ownTasks } from "../shared/find.ts";
import { planRestore, restore } from "./restore.ts";
import type { TaskDocument } from "../shared/schemas.ts";
import {
  editsOutsideMerge,
  openWorktree,
  unfinishedWork,
  type Worktree,
} from "../shared/worktree.ts";

export type Detour = NonNullable<WorktreeNotes["detour"]>;

export const draftOf = (repository: Repository, { draft }: Detour): Draft | undefined =>
  listDrafts(repository).find(({ commit }) => commit === draft);

/** Whether a task is the repaired one, or is stacked on it. */
function isInStack(
  tasks: readonly Task[],
  name: string | null | undefined,
  detour: Detour,
): boolean {
  const task = tasks.find((one) => one.name === name);
  return task !== undefined &&
    [task, ...tasksBelow(tasks, task)].some((one) => one.name === detour.task);
}

/** Whether HEAD is where `reopen` left it. */
const isJustReopened = ({ context, position, notes }: Worktree): boolean =>
  notes.detour?.at === position.head ||
  ownTasks(context).some(({ mark, reopenedAt }) =>
    mark === "reopened" && reopenedAt === position.head
  );

/** Whether the worktree has a repair of the task under way. After a conflict, `submit` starts one too. */
export function isBeingRepaired(
  { context, repository, position, copy, tip }: Worktree,
  task: Task,
): boolean {
  if (copy.merging.length > 0 && position.head === task.head) return true;
  return task.worktree === worktreeName(context) &&
    continuesReopened(repository, task, position.head, tip);
}

/** Whether the agent has done nothing since `reopen`, other than aborting its merge. */
const isAsReopened = (worktree: Worktree): boolean =>
  isJustReopened(worktree) && editsOutsideMerge(worktree) === headTree(worktree.repository);

/** The same, and the repair started from the submitted task. */
export const isUntouched = (worktree: Worktree): boolean =>
  !worktree.notes.detour?.isEdited && isAsReopened(worktree);

/** The work to keep if the worktree moves on. What `reopen` has made can be made again. */
export async function leftBehind(worktree: Worktree): Promise<Draft | undefined> {
  return isUntouched(worktree) ? undefined : await unfinishedWork(worktree);
}

/** One repair often leads to the next. The worktree then still returns to where it was before the first. */
export function detourFor(worktree: Worktree, task: Task, draft: Draft | undefined): Detour {
  const { context, position, copies, notes: { detour } } = worktree;
  const isContinued = detour && draft === undefined &&
    (isJustReopened(worktree) || position.task === null ||
      isInStack(tasksOf(context).list(), position.task, detour));
  // `reopen` withdraws a request for approval as it does a waiting ticket.
  // The agent has not given a cancelled task up by seeing it, so neither must an abort.
  const isOnlyCancelled = task.mark === undefined && lastTicket(task).isRevived;
  const known = isOnlyCancelled ? "refused" : taskState(task);
  const state = awaitsApproval(task) ? "waiting" : known;
  const was = task.mark === "reopened" && detour?.task === task.name ? detour.was : state;
  if (isContinued) {
    return {
      ...detour,
      task: task.name,
      was,
      resolving: undefined,
      isEdited: undefined,
      carried: undefined,
    };
  }
  const next = copies[countedIn(position, copies).length];
  const editedInDraft = draft && next?.isCurrent ? next.task.name : undefined;
  return { task: task.name, was, from: position, draft: draft?.commit ?? null, editedInDraft };
}

/** Ends the detour after a `submit` that was not refused, and returns a sentence about it. */
export async function endDetour(
  context: Context,
  submitted: string | undefined,
  message: string | null,
): Promise<string | null> {
  const repository = context.repository();
  const detour = readNotes(repository).detour!;
  const tasks = tasksOf(context).list();
  if (tasks.some((task) => task.name === detour.task && taskState(task) === "reopened")) {
    return null;
  }
  const draft = draftOf(repository, detour);
  function stay(why: string): string | null {
    writeNotes(repository, { ...readNotes(repository), detour: undefined });
    if (draft === undefined) return null;
    return `your unfinished work ${why}. To go on with it, run ${
      spell("reopen", draft.name, ANY_BRANCH)
    }`;
  }
  // A resolution replays no task above it, so HEAD has not moved up the stack.
  const isBelow = detour.resolving && detour.from.task !== detour.task &&
    tasks.some(({ name, head }) => name === detour.task && head === repository.head().oid);
  const [repaired, left] = [detour.task, detour.from.task]
    .map((name) => tasks.find((task) => task.name === name));
  const cameFromBelow = repaired && left && wasBuiltOn(repository, tasks, repaired, left);
  const isBack = draft === undefined &&
    (cameFromBelow || !isBelow && isInStack(tasks, detour.from.task, detour));
  if (isBack || !isInStack(tasks, submitted, detour)) return stay("is still set aside");
  const worktree = await openWorktree(context);
  if (await unfinishedWork(worktree)) return stay("is still set aside");

  const plan = await planRestore(worktree, { position: detour.from, files: draft?.files });
  if (plan.waitsFor !== null && isInStack(tasks, plan.waitsFor.name, detour)) {
    return `your unfinished work comes back once ${labelOf(plan.waitsFor)} is queued again`;
  }
  const { carried } = plan;
  if (carried.conflict) return stay("conflicts with the repair, and is still set aside");
  const hasUnrepaired = draft && !detour.resolving &&
    holdingsAt(repository, tasks, carried.head, plan.tip)
      .some(({ task, form }) => task.name === detour.task && form !== "same");
  if (hasUnrepaired) {
    return stay(
      `holds ${labelIn(tasksOf(context), detour.task)} without the repair, and is still set aside`,
    );
  }
  // Without a draft, a repeated call would queue the branch's own commit.
  const isOnBranch = message === null && carried.head === plan.tip &&
    tasks.some(({ name }) => name === detour.task);
  const restored = draft || isOnBranch
    ? { head: carried.head, task: detour.task, message, isOnBranch: !draft }
    : undefined;
  await restore(worktree, plan, { label: draft?.name ?? carried.head, release: draft, restored });
  if (draft) return "your unfinished work is back in this worktree, and was not queued";
  const place = left && isOpen(left) ? labelOf(left) : detour.from.branch;
  return `this worktree is back on ${place}, where it was before the repair`;
}

/** A repair forgets a parent that has landed, but its earlier tickets still hold that task. */
function wasBuiltOn(
  repository: Repository,
  tasks: readonly Task[],
  task: Task,
  below: Task,
): boolean {
  return tasksBelow(tasks, task).includes(below) ||
    task.tickets.some(({ base }) => base !== undefined && holdsTask(repository, base, below));
}

/** An agent may repeat a command whose end it did not see. @throws `usage` if that would queue the draft */
export function refuseRepeatedRepair(store: TaskStore, message: string | null): void {
  const repository = store.clone;
  const { restored } = readNotes(repository);
  if (restored?.head !== repository.head().oid || restored.message !== message) return;
  throw new AgentqError(
    "usage",
    `nothing was queued: the repair of ${labelIn(store, restored.task)} has its ticket, and ${
      restored.isOnBranch ? "this worktree has left it" : "your unfinished work is back"
    }`,
    {
      hint: `To follow the repair, run ${spell("wait", ANY_BRANCH)}. ` +
        `To submit other work under its own title, run ${spell("submit", { message: "MSG" })}`,
    },
  );
}

/** Whether the worktree is still on the detour for a task, and has no other work that going back would displace. */
export async function isOnDetour(worktree: Worktree, task: Task): Promise<boolean> {
  const { context, position, notes: { detour } } = worktree;
  if (task.mark === "reopened" && isBeingRepaired(worktree, task)) return true;
  if (detour?.task !== task.name) return false;
  if (resolvingTask(context)) return true;
  const isThere = isJustReopened(worktree) ||
    isInStack(tasksOf(context).list(), position.task, detour);
  return isThere && editsOutsideMerge(worktree) !== null && !await leftBehind(worktree);
}

/** Goes back without submitting the repair, which a backup ref keeps. Returns the conflicts of the draft. */
export async function leaveRepair(
  worktree: Worktree,
  task: Task,
): Promise<TaskDocument["conflicts"]> {
  const { context, repository, copy, stored, notes: { detour } } = worktree;
  const draft = detour && draftOf(repository, detour);
  const from = detour?.from ??
    { ...worktree.position, head: task.head, task: task.name, base: task.head };
  // The edits that the repair started from come back too, unless the task has been given up.
  const isRestored = detour?.isEdited && holds(repository, from.head, detour.at!) &&
    tasksOf(context).get(task.name)?.mark !== "given-up";
  const position = isRestored ? { ...from, task: null, base: null } : from;
  const losesNothing = isRestored ? isAsReopened(worktree) : isUntouched(worktree);
  const keep = losesNothing ? undefined : backupOf(repository, copy, stored, task.head);
  const plan = await planRestore(worktree, { position, files: draft?.files });
  const conflicts = await restore(worktree, plan, { label: position.head, keep, release: draft });
  if (keep) context.progress.warn(`your changes to ${labelOf(task)} are saved as ${keep.ref}`);
  return conflicts;
}
