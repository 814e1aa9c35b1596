/** Decides what `wait` does about an open task, without I/O. */
import type { Oid } from "../../../git/types.ts";
import type { Result } from "../../queue/chain/messages.ts";
import { labelOf } from "./naming.ts";
import {
  awaitsApproval,
  hasUnfinishedRequeue,
  isOpen,
  lastTicket,
  needsNewBase,
  type Task,
  tasksBelow,
  taskState,
  unlandedLine,
} from "./task.ts";

export type Step =
  /** Its ticket waits. */
  | { readonly do: "follow" }
  /** What it was refused for has gone, or its requeue was interrupted. */
  | { readonly do: "requeue" }
  /** Somebody else has to act. The agent's own turn comes at `until`. */
  | {
    readonly do: "park";
    readonly waitsFor: string;
    readonly until?: number;
    readonly isTaken?: boolean;
  }
  /** The agent has to act. `inTurn`: it is to repair the branch, because the one who was asked has not. */
  | { readonly do: "tell"; readonly inTurn?: boolean };

export interface QueueFacts {
  /** All tasks of the clone. */
  readonly tasks: readonly Task[];
  /** The last results of the worktree's refused tasks, by name. */
  readonly refusals: ReadonlyMap<string, Result>;
  /** The tasks that another worktree or clone is repairing, by name. */
  readonly taken?: ReadonlyMap<string, { readonly by: string; readonly until: number }>;
  /** The names of the reverts that have not repaired the branch. */
  readonly failedReverts?: ReadonlySet<string>;
  readonly tip: Oid | null;
  readonly now: number;
  /** An urgent ticket that waits, which may be the repair of a broken branch. */
  readonly urgent: number | undefined;
}

export function nextStep(task: Task, facts: QueueFacts): Step {
  const state = taskState(task);
  if (state === "waiting") return { do: "follow" };
  const taken = facts.taken?.get(task.name);
  if (taken) {
    return { do: "park", waitsFor: `a repair by ${taken.by}`, until: taken.until, isTaken: true };
  }
  if (hasUnfinishedRequeue(task)) {
    const [, ...unlanded] = unlandedLine(facts.tasks, task);
    return { do: unlanded.every((one) => taskState(one) === "waiting") ? "requeue" : "tell" };
  }
  if (state === "reopened" || state === "unqueued" || lastTicket(task).closed) {
    return { do: "tell" };
  }
  if (awaitsApproval(task) && lastTicket(task).seen) return { do: "park", waitsFor: "an approval" };
  if (facts.failedReverts?.has(task.name)) return { do: "tell" };
  const refusal = facts.refusals.get(task.name);
  const broken = refusal?.agentq?.broken;
  if (state !== "blocked" && !broken) return { do: "tell" };

  const below = tasksBelow(facts.tasks, task);
  // Only the agent can say whether a task should land without one that was given up.
  if (below[0] && taskState(below[0]) === "given-up") return { do: "tell" };
  // An agent that was asked for a repair, and comes back without one, may have found that an outage has ended.
  const { seen, wasAsked = broken?.asked.ticket === refusal?.ticket } = lastTicket(task);
  const triesAgain = seen && wasAsked && facts.urgent === undefined;
  if (broken && refusal.tip === facts.tip && !triesAgain) {
    const waitsFor = "a repair of the branch";
    if (facts.urgent !== undefined) return { do: "park", waitsFor };
    if (broken.asked.ticket === refusal.ticket) return { do: "tell" };
    return facts.now < broken.dueAt
      ? { do: "park", waitsFor, until: broken.dueAt }
      : { do: "tell", inTurn: true };
  }
  const blocker = below.findLast((one) => isOpen(one) && taskState(one) !== "waiting");
  if (blocker) {
    return blocker.worktree === task.worktree || facts.taken?.has(blocker.name)
      ? { do: "park", waitsFor: labelOf(blocker) }
      : { do: "tell" };
  }
  if (broken || needsNewBase(task)) return { do: "requeue" };
  // With none of this clone's tasks below it, it is blocked by a colleague's ticket.
  if (below.length === 0) return { do: "tell" };
  // A new ticket would be refused as this one was, until something changes below it.
  const parent = below.find(isOpen);
  const isRepairedBelow = below.some((one) => lastTicket(one).ticket! > lastTicket(task).ticket!);
  return parent && !isRepairedBelow ? { do: "park", waitsFor: labelOf(parent) } : { do: "requeue" };
}
