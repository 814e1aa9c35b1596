/**
 * `reopen`: puts the worktree on a task to repair it, or on a draft.
 *
 *   claim the task ─▶ switch the worktree ─▶ mark the task ─▶ withdraw its ticket ─▶ merge the branch
 *
 * A task that waits for this worktree has no rivals to beat, so its claim goes with the withdrawal, in one push.
 *
 * The mark makes the next `submit` a repair, so it comes after the unfinished work has left. After a kill, the same
 * command takes the remaining steps.
 */
import * as z from "zod/mini";
import { spell } from "../../../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../../../errors.ts";
import { type Call, flag, integer } from "../../../call/options.ts";
import { type LandingSession, worktreeName } from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { landingsOf } from "../../../../queue/chain/early.ts";
import { shortIds } from "../../../../integrate/earlier-work.ts";
import { readClaims } from "../../../../queue/chain/claims.ts";
import { isFenced } from "../../../../clone/enqueue/fence.ts";
import { pushClaims, repairClaim, rivalClaim } from "../../../submission/sharing/claims.ts";
import { overtakingOf, vetoOf } from "../../../submission/sharing/objections.ts";
import { describeTask, labelOf, quoteTitle, wordsFor } from "../../../../clone/tasks/naming.ts";
import { markSeen } from "../../../../clone/tasks/events.ts";
import { successorOf } from "../../../../clone/tasks/position.ts";
import {
  awaitsChanges,
  canLand,
  findTasks,
  hasUnseenRefusal,
  isCalledOff,
  isOpen,
  isVetoed,
  lastTicket,
  sentBackTicket,
  type Task,
  tasksBelow,
  taskState,
} from "../../../../clone/tasks/task.ts";
import { ELSEWHERE } from "../../../../clone/tasks/worktree-id.ts";
import { identityLine } from "../../../../clone/working-copy/identity.ts";
import { previewConflicts } from "../../../../clone/working-copy/preview.ts";
import { isRebuilding } from "../../../../clone/working-copy/rebuild/conflict.ts";
import { DRAFT_NAME, findDraft } from "../../../../clone/working-copy/switch/drafts.ts";
import { readNotes } from "../../../../clone/working-copy/switch/notes.ts";
import { sync } from "../../../../clone/working-copy/sync.ts";
import { aboveCopies, editedCopyOf, outdatedCommits } from "../../../../clone/tasks/copies.ts";
import { abortRepair } from "./abort.ts";
import { carryDraft, offerToCarry } from "./carry.ts";
import { detourFor, draftOf, isBeingRepaired, isUntouched, leftBehind } from "./detour.ts";
import {
  about,
  adviceOnMove,
  exceptGenerated,
  nextSubmit,
  type Outcome,
  reporting,
  RESOLVE,
} from "../shared/document.ts";
import { ANY_BRANCH, findTask, inQueueOf, matchingTasks, taskOrTicket } from "../shared/find.ts";
import { type Named, taskWithKey } from "../shared/keyed.ts";
import { planRestore, restore, withOwnCommit } from "./restore.ts";
import type { TaskDocument } from "../shared/schemas.ts";
import { stoppedAttempt } from "./stopped-attempt.ts";
import { importLowest, refusalOf, takeNamed, takeNext, withBriefing } from "./take-over.ts";
import { endRepairs, openTaskQueue, withdraw } from "../shared/withdraw.ts";
import { fetchTip, isAtOrAbove, openWorktree, type Worktree } from "../shared/worktree.ts";
import { resolveWith } from "./resolve.ts";
import { readMergeHeads } from "../../../../../git/merge-state/merge-state.ts";
import { conflictsWithBranch } from "../../../submission/feedback/conflict-causes.ts";
import { settleRepairs } from "../../../submission/resolution/unused.ts";
import { moveStack } from "../../../submission/move-tasks.ts";
import { hasLostBranch, lostBranchError, lowestOpen } from "../../../../clone/tasks/renamed.ts";

export const OPTIONS = z.object({
  task: z.optional(taskOrTicket),
  key: z.optional(z.string()),
  abort: flag,
  next: flag,
  revive: flag,
  takeOver: flag,
  carry: flag,
  with: z.optional(integer(0)),
});

type Context = Call<TaskDocument>;

export const COLLECTS_WARNINGS = true;

export function run(
  context: Context,
  options: z.output<typeof OPTIONS>,
): Promise<TaskDocument> {
  const { task: wanted, key, abort, next, revive, takeOver, carry, with: other } = options;
  if ([abort, next, wanted !== undefined, key !== undefined].filter(Boolean).length !== 1) {
    throw new AgentqError("usage", "reopen needs either a task, --key, --next or --abort", {
      hint: `To list the tasks, run ${spell("status")}`,
    });
  }
  if (takeOver && (abort || next)) {
    throw new AgentqError("usage", "--take-over needs a task or --key", {
      hint: `To list the tasks, run ${spell("status")}`,
    });
  }
  const draft = typeof wanted === "string" && DRAFT_NAME.test(wanted) ? wanted : undefined;
  if (carry && draft === undefined) {
    throw new AgentqError("usage", "--carry needs a draft, such as d1", {
      hint: "Reopen the task first. That names the draft with your edits.",
    });
  }
  return reporting(context, async () => {
    if (next) {
      return await takeNext(
        context,
        (task) => inQueueOf(context, task, (call) => reopenTask(call, task.name, { isNext: true })),
      );
    }
    if (abort) return abortRepair(context);
    if (draft) return carry ? carryDraft(context, draft) : reopenDraft(context, draft);
    const { task, isOthers, isExact } = key === undefined
      ? await taskNamed(context, wanted!)
      : await taskWithKey(context, key, importLowest);
    return inQueueOf(context, task, async (call) => {
      const resolving = other === undefined || isOthers
        ? null
        : await resolveWith(call, task.name, other);
      // The caller knows nothing about the agent of a task below.
      return resolving ??
        await reopenTask(call, task.name, { revive, takeOver: takeOver && isExact });
    });
  });
}

async function taskNamed(context: Context, wanted: string | number): Promise<Named> {
  const isOthers = typeof wanted === "number" && matchingTasks(context, wanted).length === 0;
  const task = isOthers ? await takeNamed(context, wanted) : findTask(context, wanted);
  return { task, isOthers, isExact: findTasks([task], wanted).length > 0 };
}

async function reopenTask(
  context: Context,
  name: string,
  { revive = false, takeOver = false, isNext = false },
): Promise<Outcome> {
  const store = tasksOf(context);
  // The push opens beside the reads, and reports an error of that itself.
  context.origin().then((origin) => origin.expectPush?.(context.signal)).catch(() => {});
  const session = await openTaskQueue(context, name);
  const branch = session.queue.names.branchName;
  let task = store.get(name)!;
  const tooLate: Outcome = {
    outcome: "landed",
    ...about(task),
    branch,
    hint: "Submit a further change as a new task.",
  };
  if (taskState(task) === "landed") return tooLate;
  if (isVetoed(task) && !revive) throw vetoOf(task);
  const isOthers = task.worktree === ELSEWHERE || task.isOvertaken === true;
  if (isOthers && task.mark === "reopened") throw overtakingOf(task);
  const isDoomed = !isNext && !canLand(store.list(), task);
  if ((isOthers || isNext) && taskState(task) === "waiting" && !isDoomed) throw stillQueued(task);
  if (hasLostBranch(task, session)) {
    await moveToDefaultBranch(context, session, task);
    return await inQueueOf(
      context,
      store.get(name)!,
      (call) => reopenTask(call, name, { takeOver }),
    );
  }
  await acceptEndingsBelow(context, task);
  refuseBlocked(store.list(), task);

  const worktree = await openWorktree(context);
  const { repository } = worktree;
  if (isOthers) identityLine(repository.config, "author");
  const isNews = isOthers || isNext || hasUnseenRefusal(task);
  const refusal = isNews ? await refusalOf(context, session, task) : {};
  const claim = repairClaim(context, session, task, { isNamed: !isNext, takeOver, revive });
  const claimsLater = !isOthers && await mayClaimLater(context, session, task);
  // The branch comes beside the claim's push. Whoever needs it meets a failure of the fetch again.
  const fetching = fetchTip(context, branch, session);
  const fetched = fetching.catch(() => {});
  if (!claimsLater) await pushClaims(context, session, claim).finally(() => fetched);
  await fetched;
  const revives = isVetoed(task) || revive && awaitsChanges(task) ? lastTicket(task) : null;
  task = (await store.record(name, { kind: "reopening", revives }))!;
  const mark = (): Promise<unknown> =>
    store.record(name, {
      kind: "reopened",
      at: repository.head().oid!,
      worktree: worktreeName(context),
      by: { isDefault: session.queue.isDefault === true },
    });
  const isResumed = isBeingRepaired(worktree, task) && !isUntouched(worktree);
  const moved = isResumed ? [] : await checkOut(worktree, task, branch, () => fetching, takeOver);
  if (!isResumed || task.mark !== "reopened") await mark();
  const after = await withdraw(context, session, name, claimsLater ? claim : undefined)
    .catch(async (error) => {
      // The agent takes a failed command to have changed nothing, so its next work must not become the repair.
      if (isFenced(error)) await abortRepair(context);
      else if (!isResumed && !context.signal.aborted) await abortRepair(context).catch(() => {});
      throw error;
    });
  if (after === null) {
    await abortRepair(context);
    return tooLate;
  }
  await settleRepairs(context, after, name);
  const conflicts = moved.length > 0
    ? await withLandedCauses(context, after, task, moved)
    : await mergeBranch(context, after, task);
  if (!isResumed) await mark();

  const isMoved = moved.length > 0 ||
    isResumed && worktree.copy.merging.some((oid) => isRebuilding(repository, oid));
  const resolve = isMoved ? adviceOnMove(store.list(), task.parent) : RESOLVE;
  const isOnlyMoved = task.movedFrom !== undefined && lastTicket(task).ticket === null;
  const edit = isOnlyMoved ? "Make a fix, if it needs one." : "Make your fix.";
  const fix = conflicts.length === 0 ? edit : await exceptGenerated(context, resolve);
  const { detour } = readNotes(repository);
  const sentBack = sentBackTicket(task);
  if (sentBack) {
    await store.record(name, { kind: "shown", key: sentBack, notice: { of: "result" } });
  }
  const hint = [
    ...sentBack ? [sentBack.closed] : [],
    `${fix} Then run ${nextSubmit()}`,
    `It will land as ${quoteTitle(task.title)}. If that no longer fits, add --title TITLE.`,
    ...offerToCarry(context, detour && draftOf(repository, detour)),
    `To go back without a repair, run ${spell("reopen", { abort: true }, ANY_BRANCH)}`,
  ].join("\n");
  const outcome: Outcome = {
    outcome: "reopened",
    ...about(task),
    branch,
    conflicts,
    ...refusal,
    hint,
  };
  return isOthers || isNext ? withBriefing(context, task, outcome) : outcome;
}

/** Other clones take only tasks that have stopped. A claim that is known stops the command before the worktree moves. */
async function mayClaimLater(
  context: Context,
  { queue, snapshot }: LandingSession,
  task: Task,
): Promise<boolean> {
  return taskState(task) === "waiting" && task.worktree === worktreeName(context) &&
    !rivalClaim(context, await readClaims(queue, snapshot, context.signal), task);
}

/** @throws `earlier-work` if a task below it has to move first */
async function moveToDefaultBranch(
  context: Context,
  oldQueue: LandingSession,
  task: Task,
): Promise<void> {
  const tasks = tasksOf(context).list();
  if (lowestOpen(tasks, task) !== task) throw lostBranchError(tasks, task, "earlier-work");
  const vetoed = tasksBelow(tasks, task).find((one) => isVetoed(one) && isOpen(one));
  if (vetoed) throw vetoOf(vetoed);
  const { branch } = await fetchTip(context, null);
  await moveStack(context, oldQueue, task, branch);
}

function stillQueued(task: Task): AgentqError {
  const { ticket } = lastTicket(task);
  const command = spell("wait", ticket!);
  return new AgentqError(
    "task-taken",
    `another clone has queued ${describeTask(task)} as ticket ${ticket}, which can still land`,
    {
      hint: `You can take it over if it is refused. To find out, run ${command}`,
      details: { ticket, command },
    },
  );
}

/** Another clone's task that was cancelled is not this agent's to give up. The repair leaves it out. */
async function acceptEndingsBelow(context: Context, task: Task): Promise<void> {
  const store = tasksOf(context);
  for (const below of tasksBelow(store.list(), task)) {
    if (below.worktree !== ELSEWHERE || !isOpen(below) || !isCalledOff(below)) continue;
    await markSeen(store, below);
    context.progress.line(`${describeTask(below)} was cancelled, so its change is left out`);
  }
}

/** Its merge would show the conflicts of the task below, and its ticket could not land. @throws `earlier-work` */
function refuseBlocked(tasks: readonly Task[], task: Task): void {
  const below = tasksBelow(tasks, task).findLast((one) =>
    isOpen(one) && !["waiting", "unqueued"].includes(taskState(one))
  );
  if (below === undefined) return;
  const command = spell("reopen", ANY_BRANCH, ...wordsFor(below));
  const abandon = spell("abandon", { keepAbove: true }, ANY_BRANCH, ...wordsFor(below));
  const orGiveUp = below.worktree === ELSEWHERE ? "" : `. To give it up, run ${abandon}`;
  throw new AgentqError(
    "earlier-work",
    `${describeTask(task)} is stacked on ${describeTask(below)}, which is ${taskState(below)}`,
    {
      hint: `To repair that task first, run ${command}${orGiveUp}`,
      details: { command },
    },
  );
}

/** Returns the conflicts with a parent that has been repaired or given up. */
async function checkOut(
  opened: Worktree,
  task: Task,
  branch: string,
  fetchBranch: () => ReturnType<typeof fetchTip>,
  isTakeOver: boolean,
): Promise<TaskDocument["conflicts"]> {
  const { context, copies } = opened;
  const edited = editedCopyOf(copies, task);
  const worktree = { ...opened, position: aboveCopies(opened.position, copies, edited) };
  const left = await leftBehind(worktree);
  const attempt = left && stoppedAttempt(worktree, task, left, isTakeOver);
  const keep = attempt?.backup ?? left;
  const detour = attempt
    ? detourFor({ ...worktree, position: attempt.below }, task, undefined)
    : detourFor(worktree, task, left);
  const local = isAtOrAbove(worktree, task) ? worktree.position.local : null;
  const start = edited
    ? { head: edited.head, task: null, base: null }
    : { head: task.head, task: task.parent, base: task.base };
  // The new queue does not know what the old one has squashed, and would land those commits again.
  const mustReplay = task.movedFrom !== undefined && start.task !== null &&
    tasksOf(context).get(start.task)?.branch === task.movedFrom;
  const position = { ...start, local, branch };
  const plan = await withOwnCommit(
    worktree,
    task,
    await planRestore(worktree, { position, mustReplay }, fetchBranch),
  );
  if (edited) {
    context.progress.line(
      `the repair starts from your rewritten ${labelOf(task)}, with its changes`,
    );
  }
  await endRepairs(context, task.name);
  const conflicts = await restore(worktree, plan, {
    label: task.name,
    keep,
    detour: { ...detour, at: plan.carried.head, isEdited: edited && true },
  });
  if (attempt) context.progress.warn(`your version of the job is saved as ${attempt.backup.ref}`);
  return conflicts;
}

/** Leaves the branch out while that would show a conflict of the task below, whose resolution waits. */
async function mergeBranch(
  context: Context,
  { queue, snapshot }: LandingSession,
  task: Task,
): Promise<TaskDocument["conflicts"]> {
  const { remote, branch, namespace, signal, progress } = context;
  const parent = successorOf(tasksOf(context).list(), task.parent);
  if (parent !== null && snapshot.tip !== null) {
    const landings = () => landingsOf(queue.chains, snapshot, signal);
    const merge = { tip: snapshot.tip, candidate: parent.head, landings };
    const { paths } = await previewConflicts(context.repository(), queue.origin, merge, signal);
    if (paths.length > 0) return [];
  }
  const view = { queue, snapshot };
  const options = {
    remote,
    branch,
    namespace,
    view,
    signal,
    onNote: progress.line,
    below: parent?.head,
  };
  try {
    const { conflicts, warnings } = await sync(
      context.repository(),
      await context.origin(),
      options,
    );
    for (const warning of warnings) progress.warn(warning);
    return await withCauses(context, view, conflicts);
  } catch (error) {
    if (!isAgentqError(error, "work-tree-dirty", "needs-choice")) throw error;
    progress.warn(`the branch was not merged: ${error.message} ${error.hint}`);
    return [];
  }
}

/** Adds the lines of each conflict of the merge in progress, and who changed them on the branch. */
async function withCauses(
  context: Context,
  view: Pick<LandingSession, "queue" | "snapshot">,
  conflicts: TaskDocument["conflicts"],
): Promise<TaskDocument["conflicts"]> {
  const clone = context.repository();
  const [tip] = readMergeHeads(clone.gitDir);
  if (tip === undefined || isRebuilding(clone, tip)) return conflicts;
  const explained = await conflictsWithBranch(
    clone,
    view,
    { own: clone.head().oid!, tip },
    context.signal,
  );
  return conflicts.map((one) => ({ ...explained.find(({ path }) => path === one.path), ...one }));
}

/** A repair below may have brought the branch in. Then a conflict of the move is with a landing, and not with that task. */
async function withLandedCauses(
  context: Context,
  session: LandingSession,
  { head }: Task,
  conflicts: TaskDocument["conflicts"],
): Promise<TaskDocument["conflicts"]> {
  const { tip } = session.snapshot;
  if (tip === null) return conflicts;
  const landed = await conflictsWithBranch(
    context.repository(),
    session,
    { own: head, tip },
    context.signal,
  );
  return conflicts.map((one) => {
    const changedBy = landed.find(({ path }) => path === one.path)?.changedBy;
    return changedBy?.length ? { ...one, changedBy } : one;
  });
}

/** @throws `ticket-unknown` */
async function reopenDraft(context: Context, name: string): Promise<Outcome> {
  const worktree = await openWorktree(context);
  const draft = findDraft(worktree.repository, name);
  const keep = await leftBehind(worktree);
  const plan = await planRestore(worktree, draft);
  await endRepairs(context);
  const conflicts = await restore(worktree, plan, { label: name, keep, release: draft });
  const tasks = tasksOf(context).list();
  const outdated = conflicts.length > 0
    ? []
    : outdatedCommits(worktree.repository, tasks, plan.carried.head, plan.tip);
  const leaveOut = outdated.length === 0
    ? ""
    : `It holds an earlier version of a task, which would undo the repair. To leave that out, run ${
      spell("sync", { setAside: shortIds(outdated) })
    }\n`;
  const hint = `${
    conflicts.length > 0 ? `${adviceOnMove(tasks, draft.position.task)} ` : leaveOut
  }When the work is ready, run ${nextSubmit("MSG")}`;
  return { outcome: "restored", branch: draft.position.branch, conflicts, hint };
}
