/** Says why work lands on another branch than the origin's HEAD, and whether this worktree's settings agree. */
import type { Repository } from "../../../../git/repository/repository.ts";
import { worktreeSetting } from "../../../clone/working-copy/last-seen-default.ts";
import type { DefaultBranch } from "../../../queue/chain/default-branch.ts";
import { CONFIG_FILE } from "../../../settings/branch-config.ts";
import { type Check, check } from "../../../setup/doctor/check.ts";
import type { Context } from "../../call/context.ts";
import { reasonFor } from "../../call/default-branch.ts";

/** There is no check while no settings name a branch. */
export function defaultBranchChecks(
  context: Context,
  usual: DefaultBranch,
  clone: Repository | null,
): Check[] {
  const own = clone && worktreeSetting(clone)?.branch;
  if (usual.namedBy === null && !own) return [];
  const said = `the default branch is ${usual.branch}, because ${reasonFor(usual)}`;
  if (context.branch !== null && context.branch !== usual.branch) {
    const why = "--branch, AGENTQ_BRANCH or git's agentq.branch names it";
    return [check("default-branch", "ok", `${said}. This call uses ${context.branch}: ${why}`)];
  }
  if (!own || own === usual.branch) return [check("default-branch", "ok", said)];
  return [check(
    "default-branch",
    "warn",
    `${said}, but this worktree's ${CONFIG_FILE} names ${own}`,
    `The origin's settings decide. If the team is moving to ${own}, land that "branch" on ${usual.branch}.`,
  )];
}
