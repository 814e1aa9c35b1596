/** `start`: begins a task that is independent of the worktree's earlier ones. */
import * as z from "zod/mini";
import { assertSettingsAgree } from "../../call/branch.ts";
import type { Call } from "../../call/options.ts";
import { describeTask, labelOf, submissionMark } from "../../../clone/tasks/naming.ts";
import { taskState } from "../../../clone/tasks/task.ts";
import { acknowledgeCancelled } from "./notices/cancelled.ts";
import { offerToCarry } from "./repair/carry.ts";
import { leftBehind } from "./repair/detour.ts";
import { nextSubmit, reporting } from "./shared/document.ts";
import { ownTasks } from "./shared/find.ts";
import { unseenRefusals } from "./notices/reminders.ts";
import type { TaskDocument } from "./shared/schemas.ts";
import { endRepairs } from "./shared/withdraw.ts";
import { fetchTip, moveTo, openWorktree } from "./shared/worktree.ts";
import type { OriginUse } from "../../call/context.ts";

export const OPTIONS = z.object({});

export const COLLECTS_WARNINGS = true;

export const originUse = (): OriginUse => ({ needsTip: "in-clone" });

export function run(context: Call<TaskDocument>): Promise<TaskDocument> {
  return reporting(context, async () => {
    const { branch, usual, tip } = await fetchTip(context, context.branch);
    await assertSettingsAgree(context, await context.origin(), usual);
    const worktree = await openWorktree(context);
    const keep = await leftBehind(worktree);
    await endRepairs(context);
    const beforeStart = ownTasks(context).map(submissionMark);
    const notes = { ...worktree.notes, beforeStart, stopped: undefined };
    await moveTo({ ...worktree, notes }, { head: tip, branch, tip, label: branch, keep });
    const givenUp = await acknowledgeCancelled(context);
    const hint = [
      ...givenUp.map((task) => `Gave up ${describeTask(task)}, which somebody had cancelled.`),
      `When ${givenUp.length > 0 ? "the new task" : "it"} is ready, run ${nextSubmit("MSG")}`,
      ...offerToCarry(context, keep),
      ...absentTasks(context, branch),
      ...unseenRefusals(context),
    ];
    const abandoned = givenUp.map(({ name }) => name);
    return { outcome: "started", branch, abandoned, hint: hint.join("\n") };
  });
}

/** An agent that comes back from another branch expects to find its waiting tasks. */
function absentTasks(context: Call<TaskDocument>, branch: string): string[] {
  const names = ownTasks(context)
    .filter((task) => task.branch === branch && taskState(task) === "waiting")
    .map(labelOf);
  if (names.length === 0) return [];
  return [
    `These files may lack the changes of ${names.join(", ")}, which you have queued. ` +
    "If the new task needs them, wait until they have landed, and sync.",
  ];
}
