/** Work that was submitted above a failed task may have been its fix. Only the agent knows. */
import { spell } from "../../../../advice/spell.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";
import type { ResultDocument } from "../../../reports/documents/result-schema.ts";
import { firstTicket } from "../../../clone/tasks/naming.ts";
import { pathsOf } from "../../../clone/tasks/new-work.ts";
import type { TaskStore } from "../../../clone/tasks/store.ts";
import type { NextStep } from "../../../clone/tasks/refusal/facts.ts";
import {
  isCalledOff,
  lastTicket,
  type Task,
  tasksAbove,
  tasksBelow,
  taskState,
} from "../../../clone/tasks/task.ts";
import { shortOid } from "../../../../git/objects/oid.ts";

/** The failed task and the next above it. @param reported either of the two */
function pairOf(tasks: readonly Task[], reported: Task): [Task | undefined, Task | undefined] {
  return taskState(reported) === "blocked"
    ? [tasksBelow(tasks, reported)[0], reported]
    : [reported, tasksAbove(tasks, reported)[0]];
}

/** The command that makes one task of a failed one and the next above it. */
export function offerToCombine(tasks: readonly Task[], reported: Task): ResultDocument["combine"] {
  const [failed, above] = pairOf(tasks, reported);
  if (!failed || taskState(failed) !== "refused") return undefined;
  const { reason, closed, branchWasBroken } = lastTicket(failed);
  if (closed || branchWasBroken || reason === REASONS.approval || reason === REASONS.merge) {
    return undefined;
  }
  if (above?.base !== failed.head || above.mark || isCalledOff(above)) return undefined;
  const number = firstTicket(above);
  if (number === undefined || above.worktree !== failed.worktree) return undefined;
  const { verifyCmd, verifyTimeout } = failed.flags;
  const upperCheck = above.flags.verifyCmd;
  // A task has one check of its own, and neither may be dropped.
  if (verifyCmd && upperCheck && verifyCmd !== upperCheck) return undefined;
  const command = spell("submit", {
    candidate: shortOid(above.head),
    include: shortOid(failed.head),
    title: failed.title,
    again: true,
    ...(verifyCmd && !upperCheck && { verifyCmd, verifyTimeout }),
    key: above.flags.key ?? null,
  });
  return { failed: firstTicket(failed)!, fix: number, command };
}

/** A task that changes a file of the failed one may well be its fix, so the offer then precedes the next step. */
export function withOfferFirst(store: TaskStore, reported: Task, step: NextStep): NextStep {
  const combine = offerToCombine(store.list(), reported);
  if (step.do !== "run" || combine === undefined) return step;
  const [lower, upper] = pairOf(store.list(), reported).map((task) =>
    pathsOf(store.clone, task!.commits)
  );
  if (!upper!.some((path) => lower!.includes(path))) return step;
  const condition = `Only if task ${combine.fix} is the fix for task ${combine.failed}`;
  // Other lines may lead up to the sentence that ends with the command.
  const offer = `${condition}, make them one: ${combine.command}`;
  return { ...step, sentence: step.sentence.split("\n").toSpliced(-1, 0, offer).join("\n") };
}
