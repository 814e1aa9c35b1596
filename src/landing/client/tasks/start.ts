/** `start`: begins a task that is independent of the worktree's earlier ones. */
import * as z from "zod/mini";
import type { Call } from "../../call/options.ts";
import { leftBehind } from "./detour.ts";
import { nextSubmit, reporting } from "./document.ts";
import type { TaskDocument } from "./schemas.ts";
import { endRepairs } from "./withdraw.ts";
import { fetchTip, moveTo, openWorktree } from "./worktree.ts";

export const OPTIONS = z.object({});

export function run(context: Call<TaskDocument>): Promise<TaskDocument> {
  return reporting(context, async () => {
    const { branch, tip } = await fetchTip(context, context.branch);
    const worktree = await openWorktree(context);
    const keep = await leftBehind(worktree);
    await endRepairs(context);
    await moveTo(worktree, { head: tip, branch, tip, label: branch, keep });
    return { outcome: "started", branch, hint: `When it is ready, run ${nextSubmit("MSG")}` };
  });
}
