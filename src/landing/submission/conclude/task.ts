/** Notes a result in the record of its task, and tells the agent what to do with that task. */
import { existsSync, lstatSync } from "node:fs";
import { join } from "node:path";
import { spell } from "../../../advice/spell.ts";
import { isAgentqError } from "../../../errors.ts";
import { readMergeHeads } from "../../../git/merge-state/merge-state.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, placeOfQueue, worktreeOf } from "../../call/session.ts";
import { tasksOf } from "../../call/tasks.ts";
import type { ResultEntry } from "../../chain/chain.ts";
import { isMergeRefusal, needsSync, REASONS } from "../../chain/reasons.ts";
import { isEnabled } from "../../checks/requires.ts";
import { isRevertCommit } from "../../integrate/revert-merge.ts";
import { isOwn } from "../../outbox/matching.ts";
import type { SubmissionRecord } from "../../outbox/record.ts";
import { adopt } from "../../tasks/adopt.ts";
import { holds, orElse } from "../../tasks/holdings.ts";
import type { ResultDocument } from "../../schemas.ts";
import { markSeen, noteOutcome, outcomeOf, taskQueueOf, updateTicket } from "../../tasks/events.ts";
import { readSnapshot } from "../../chain/snapshot.ts";
import { describeTask, fieldsFor, labelOf, wordsFor } from "../../tasks/naming.ts";
import { refreshTasks } from "../../tasks/refresh.ts";
import {
  awaitsApproval,
  isCalledOff,
  isInQueue,
  isOpen,
  isVetoed,
  lastTicket,
  type Task,
  tasksBelow,
  taskState,
} from "../../tasks/task.ts";
import { ELSEWHERE } from "../../tasks/worktree-id.ts";
import { isManagedByJj } from "../../working-copy/state.ts";
import { policyOf } from "../admit/clone-view.ts";
import { describeRefusal } from "../admit/question.ts";
import { alternativesIn } from "../../tasks/alternatives.ts";
import { requirementOf } from "../admit/requirement.ts";
import { whyClosed } from "../sharing/objections.ts";
import { offerToCombine } from "./combine.ts";
import { withoutWaysOut } from "../../chain/report-parser.ts";
import { type NextStep, withStep } from "./step.ts";

function taskOf(
  context: Context,
  { queue }: LandingSession,
  { ticket, candidate }: ResultDocument,
): Task | undefined {
  if (context.repositoryOrNull() === null) return undefined;
  return tasksOf(context).list().findLast((task) =>
    task.tickets.some((one) => one.ticket === ticket && one.candidate === candidate) &&
    isInQueue(task, taskQueueOf(queue))
  );
}

/** The result stands even if the record cannot be written. A later call reads it from the queue again. */
function ignoreFailure(error: unknown): void {
  if (!isAgentqError(error)) throw error;
}

/** A ticket of an earlier version has no task. Once it is refused it gets one, so that it is not forgotten. */
export async function adoptRefused(
  context: Context,
  { queue }: LandingSession,
  records: readonly SubmissionRecord[],
): Promise<void> {
  const place = placeOfQueue(context, queue);
  const loose = records.filter((one) =>
    one.task === undefined && one.pr === undefined && isOwn(one, place)
  );
  if (loose.length > 0) await adopt(tasksOf(context), place, [], loose).catch(ignoreFailure);
}

export async function noteResult(
  context: Context,
  session: LandingSession,
  result: ResultEntry,
): Promise<void> {
  if (context.repositoryOrNull() === null) return;
  const { signal } = context;
  const { queue } = session;
  const store = tasksOf(context);
  try {
    await noteOutcome(store, taskQueueOf(queue), result.message, outcomeOf(result));
    if (!isBlocked(result.message.reason)) return;
    await refreshTasks(store, { queue, snapshot: await readSnapshot(queue, signal) }, signal);
  } catch (error) {
    ignoreFailure(error);
  }
}

/** Notes that a result has reached the agent whose task it is. */
export async function noteSeen(
  context: Context,
  session: LandingSession,
  document: ResultDocument,
): Promise<void> {
  const task = document.outcome !== "queued" ? taskOf(context, session, document) : undefined;
  if (task?.worktree !== (worktreeOf(context).worktree ?? null)) return;
  const store = tasksOf(context);
  await updateTicket(store, task, document, { seen: true }).catch(ignoreFailure);
  // Such a report lists the cancelled tasks.
  if (document.reason !== REASONS.holdsCancelled) return;
  for (const below of tasksBelow(store.list(), task)) {
    const isListed = lastTicket(below).reason === REASONS.cancelled &&
      below.worktree === task.worktree;
    if (isListed) await markSeen(store, below).catch(ignoreFailure);
  }
}

const isBlocked = (reason: string): boolean =>
  reason === REASONS.blocked || reason === REASONS.holdsCancelled;

/** Adds the branch, the task's name and, after a refusal, the commands that repair it and give it up. */
export async function withTask(
  context: Context,
  session: LandingSession,
  given: ResultDocument,
): Promise<ResultDocument> {
  const { isDefault, names } = session.queue;
  if (isDefault === false) given = { ...given, branch: names.branchName };
  const task = taskOf(context, session, given);
  if (task === undefined || task.worktree === ELSEWHERE) return withTakeOver(given);
  const { by, isForeign } = task.tickets.findLast(({ ticket }) => ticket === given.ticket)!;
  const earlier = given.outcome === "refused" && given.reason !== REASONS.cancelled &&
    task.tickets.findLast(({ ticket, candidate, reason }) =>
      ticket !== null && ticket < given.ticket! && candidate === given.candidate &&
      reason === given.reason
    );
  const document = {
    ...given,
    ...fieldsFor(task),
    ...(earlier && { refusedBefore: earlier.ticket! }),
    ...(task.flags.key && { key: task.flags.key }),
    ...(by && isForeign && { repairedBy: by }),
  };
  if (given.outcome === "landed" && task.tickets.some((one) => one.isForeign)) {
    return await (await import("./dropped.ts")).withDroppedFiles(context, session, task, document);
  }
  if (given.outcome !== "refused" || taskState(task) === "landed") return document;
  const requirement = await requirementOf(context, session);
  const isSeparate = policyOf(requirement) === "separate";
  // Scripts for older settings rely on this to discard an attempted fix too.
  const giveUp = !isSeparate && await holdsOnlyRefused(context, task, given)
    ? spell("sync", { discard: true })
    : spell("abandon", { keepAbove: true }, ...wordsFor(task));
  const step = (given.command === undefined || needsSync(given.reason)) &&
    isSeparate &&
    nextStep(context, task, given);
  if (!step) return { ...document, giveUp };
  const report = isBlocked(given.reason) ? withoutWaysOut(given.report) : given.report;
  const combine = isEnabled(requirement, "unseenRefusals") &&
    offerToCombine(tasksOf(context).list(), task);
  return { ...withStep({ ...document, report }, step), giveUp, ...(combine && { combine }) };
}

/** Whether the worktree is on the refused commit, and had no other work when the refusal was first reported. */
async function holdsOnlyRefused(
  context: Context,
  task: Task,
  refusal: ResultDocument,
): Promise<boolean> {
  const clone = context.repository();
  const { workTree } = clone;
  if (workTree === null || clone.head().oid !== refusal.candidate) return false;
  let { hadEdits } = lastTicket(task);
  if (hadEdits !== undefined) return !hadEdits;
  const { diff } = await import("../../working-copy/diff.ts");
  const changes = await diff(clone, { signal: context.signal, cautious: true }).catch(
    ignoreFailure,
  );
  // A shell creates the file for this command's output before the command starts.
  const isEmpty = (path: string): boolean =>
    existsSync(join(workTree, path)) && lstatSync(join(workTree, path)).size === 0;
  // The files of a merge that `submit` has started are a part of the refusal.
  hadEdits = readMergeHeads(clone.gitDir).length === 0 &&
    (changes?.files ?? []).some(({ path }) => !isEmpty(path));
  await updateTicket(tasksOf(context), task, refusal, { hadEdits }).catch(ignoreFailure);
  return !hadEdits;
}

/** The steps in a report are for the clone that has the commit. */
function withTakeOver(document: ResultDocument): ResultDocument {
  const { number, reason, blame, command } = document;
  const needsEdit = isMergeRefusal(reason) || isBlocked(reason) || blame === "ticket";
  if (number === undefined || command !== undefined || !needsEdit) return document;
  const sentence = `Task ${number} comes from another clone. If you are to repair it`;
  return withStep(document, { sentence, command: spell("reopen", number) });
}

/** It has its own advice. That of `reopen`, to keep both sides, would undo nothing. */
export const isConflictedRevert = (
  context: Context,
  { reason, candidate }: Pick<ResultDocument, "reason" | "candidate">,
): boolean =>
  reason === REASONS.merge &&
  orElse(false, () => isRevertCommit(context.repository().objects, candidate));

function nextStep(
  context: Context,
  task: Task,
  { ticket, reason, candidate, blame, files }: ResultDocument,
): NextStep | null {
  const name = labelOf(task);
  const isAlternative = alternativesIn(task.tickets).some((one) => one.ticket === ticket);
  if (!isAlternative) {
    return {
      sentence: `${name} has been queued again. To follow it`,
      command: spell("wait", ...wordsFor(task)),
    };
  }
  const below = tasksBelow(tasksOf(context).list(), task);
  const head = context.repository().head().oid;
  const move = (isBlocked(reason) || reason === REASONS.repeated) &&
    stepOntoRepair([task, ...below], reason);
  if (move) return move;
  if (isBlocked(reason)) {
    const cause = below.findLast((one) =>
      ["refused", "reopened"].includes(taskState(one)) && !isCalledOff(one)
    );
    if (cause && awaitsApproval(cause)) {
      return {
        sentence: `${name} can land once a person has approved ${
          describeTask(cause)
        }. To begin other work meanwhile`,
        command: spell("start"),
      };
    }
    if (cause) {
      return {
        sentence: `${
          describeRefusal(cause)
        }.\n${name} is built on it, and is queued again with its repair. To repair ${
          labelOf(cause)
        }`,
        command: spell("reopen", ...wordsFor(cause)),
      };
    }
    const ended = below.find((one) => taskState(one) === "given-up" || isCalledOff(one));
    if (ended && isVetoed(ended) && isEnabled(task, "lastingCancels")) {
      const isOwn = ended.worktree === task.worktree && ended.mark === undefined;
      return {
        sentence: `${name} is built on ${describeTask(ended)}. ${
          whyClosed(ended)
        }\nTo land ${name} without that work`,
        command: isOwn
          ? spell("abandon", { keepAbove: true }, ...wordsFor(ended))
          : spell("reopen", ...wordsFor(task)),
      };
    }
    // The steps in the report work only where the refused commit is checked out.
    if (ended && !(head && holds(context.repository(), head, candidate))) {
      return {
        sentence: `${name} is built on ${
          describeTask(ended)
        }, which is not going to land. To go on without that work`,
        command: spell("reopen", ...wordsFor(task)),
      };
    }
    const parent = below.find(isOpen);
    if (!parent || ended) return null;
    return {
      sentence: `To queue ${name} again behind ${describeTask(parent)}`,
      command: spell("wait"),
    };
  }
  if (isConflictedRevert(context, { reason, candidate })) return null;
  // With the task checked out, the report's own steps would do. From `requires` 0.7, every conflict has the same ones.
  const teachesReopen = task.shared && files.length > 0 &&
    !isManagedByJj(context.repository());
  const keepsSteps = head === candidate && !teachesReopen;
  const isFailure = (reason === REASONS.verify || reason === REASONS.timeout) && blame !== "branch";
  const needsEdit = isMergeRefusal(reason) || reason === "protected path changed" ||
    needsSync(reason) && !(head && holds(context.repository(), head, task.head));
  if (!isFailure && (keepsSteps && reason === REASONS.merge || !needsEdit)) return null;
  return {
    sentence: `Before you repair ${describeTask(task)}`,
    command: spell("reopen", ...wordsFor(task)),
  };
}

/**
 * The step for a stack on a version that another clone has replaced. After a conflict, `sync` would make one commit of it.
 * @param line a task and those below it, nearest first
 */
function stepOntoRepair(
  line: readonly Task[],
  reason: string,
): NextStep | null {
  // A blocked task is queued again behind an open parent. One that repeats landed commits is not.
  const index = line.findIndex((task, depth) =>
    !isOpen(task) || reason === REASONS.repeated && depth > 0 && task.isOvertaken
  );
  const [bottom, repaired] = [line[index - 1], line[index]];
  if (!bottom || !repaired?.isOvertaken || taskState(repaired) === "given-up") return null;
  if (isCalledOff(bottom) || isCalledOff(repaired)) return null;
  if (repaired.head === bottom.base) return null;
  return {
    sentence: `${labelOf(bottom)} is built on an earlier version of ${
      describeTask(repaired)
    }. To move it onto the current one`,
    command: spell("reopen", ...wordsFor(bottom)),
  };
}
