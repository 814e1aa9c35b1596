/** When and how to offer the repair of a task whose failure is unconfirmed. */
import { spell } from "../../../../../advice/spell.ts";
import { collidingAmong, offerIfCause } from "../../../../checks/runs/failure-notice.ts";
import { labelOf, quoteTitle, wordsFor } from "../../../../clone/tasks/naming.ts";
import type { Task } from "../../../../clone/tasks/task.ts";
import type { Doubt } from "../../../../lander/train/watch-failure.ts";
import { ANY_BRANCH } from "../shared/find.ts";
import type { Ending } from "./view.ts";

/** An agent's tool shows output only at the end, so a failure that is not narrowed yet ends the call this long after its run began. */
const FOREWARN_AFTER_MS = 30_000;

type RepairStep = Extract<Ending, { do: "offer-repair" }>;

export interface Repair {
  /** The last one ends with the command. */
  readonly lines: string[];
  readonly command: string;
  /** The tickets to merge, if one of them has not landed. `reopen --with` finds them in the task's record. */
  readonly tickets?: number[];
}

/** Whether the agent that has these tickets should hear of the failure now. */
export function isFailureDue(doubt: Doubt, tickets: readonly number[]): boolean {
  const { first, last, ageMs, isNarrowed, isOnTip, involved } = doubt;
  // Until the other task has landed, `reopen` would show nothing to fix.
  if (involved?.awaitsOther) return false;
  const own = tickets.filter((one) => first <= one && one <= last);
  return (isNarrowed || isOnTip || ageMs >= FOREWARN_AFTER_MS) && own.length > last - first;
}

export const reopenCommand = (task: Task): string => spell("reopen", ANY_BRANCH, ...wordsFor(task));

export const repairIfCause = (task: Task): string =>
  offerIfCause(labelOf(task), reopenCommand(task));

/** The one next step for a task to which a failure has been narrowed. */
export function repairOf({ task, result: { changedMeanwhile } }: RepairStep): Repair {
  const others = collidingAmong(changedMeanwhile);
  const rival = others.find(({ hasLanded }) => !hasLanded);
  const command = spell("reopen", { with: rival?.task }, ANY_BRANCH, ...wordsFor(task));
  const step = `To repair ${labelOf(task)} now, run ${command}`;
  if (rival === undefined) return { lines: [step], command };
  const names = others.map((one) => `task ${one.task} ${quoteTitle(one.title)}`).join(" and ");
  const lines = [`${labelOf(task)} fails together with ${names}.`, step];
  return { lines, command, tickets: others.map(({ ticket }) => ticket) };
}
