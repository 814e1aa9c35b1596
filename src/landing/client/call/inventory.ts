/** Gives a call its view of the worktree, from which clone/inventory/ reads the facts. */
import { spell } from "../../../advice/spell.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { onDemand } from "../../../platform/on-demand.ts";
import { reopenedIn } from "../../clone/inventory/continued.ts";
import { readDeclared } from "../../clone/inventory/declared.ts";
import type { View } from "../../clone/inventory/inventory.ts";
import { declaredBranch } from "../../clone/inventory/target.ts";
import type { Task } from "../../clone/tasks/task.ts";
import {
  lastNamedBranch,
  lastSeenHead,
  unlessBroken,
} from "../../clone/working-copy/last-seen-default.ts";
import { defaultBranchIn } from "../../queue/chain/default-branch.ts";
import type { Context } from "./context.ts";
import { printableRemote, worktreeName } from "./session.ts";
import { tasksOf } from "./tasks.ts";

/** @param usual replaces the call's branch, or the default one as the clone last saw it */
export function viewOf(context: Context, usual?: string | null): View {
  const remote = printableRemote(context);
  return onDemand<View>({
    clone: () => context.repository(),
    tasks: () => tasksOf(context).list(),
    remote: () => context.remote,
    isOfOrigin: () => (task) => task.remote === remote && task.namespace === context.namespace,
    worktree: () => worktreeName(context),
    usual: () => usual ?? context.branch ?? lastSeenUsual(context),
    isUsualDefault: () => context.branch === null,
  });
}

/** For a caller that needs no name for the default branch, and so does not ask the origin for one. */
export function viewWithUsual(context: Context): View {
  const { usual, tasks } = viewOf(context);
  return viewOf(context, usual ?? tasks.findLast((task) => task.isDefault)?.branch ?? "HEAD");
}

export const configuredBranch = ({ config }: Repository): string | null =>
  process.env.AGENTQ_BRANCH || config.get("agentq.branch") || null;

function lastSeenUsual(context: Context): string | null {
  const clone = context.repository();
  const named = configuredBranch(clone) ?? lastNamedBranch(clone, printableRemote(context));
  if (named) return named;
  const known = lastSeenHead(clone, context.remote);
  // After a rename, `git fetch --prune` leaves it pointing to nothing.
  const ref = `refs/remotes/${context.remote}/${known}`;
  return known && unlessBroken(() => clone.refs.get(ref)) ? known : null;
}

/** The branch that a command means in this clone if nothing names one. */
export async function usualBranch(context: Context): Promise<string> {
  const known = lastSeenUsual(context);
  if (known !== null) return known;
  const origin = await context.origin();
  return defaultBranchIn(await origin.refs(["refs/heads/main"], context.signal)).branch;
}

/** The task that this worktree is repairing. */
export const reopenedTask = (context: Context): Task | undefined => reopenedIn(viewOf(context));

/**
 * The `sync` to suggest in a report on a task of `branch`. It names that branch only if HEAD is known to be for it, because
 * it would otherwise merge one branch into the work for another.
 */
export function syncOfHead(context: Context, branch: string): string {
  const clone = context.repositoryOrNull();
  if (!clone?.workTree) return spell("sync");
  const isForBranch = declaredBranch(readDeclared(clone, context.remote)) === branch;
  return spell("sync", isForBranch ? undefined : { branch: null });
}
