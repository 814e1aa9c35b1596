/** Examines what `init` sets up in a work tree: the checks and their caches, the instructions and the hook. */
import { isAgentqError } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { homeCacheWarnings } from "../../checks/checkouts/home-caches.ts";
import { ignoredPaths } from "../../checks/checkouts/ignored-paths.ts";
import { examineHook, installedTarget } from "../init/hook/examine.ts";
import { lostInstructions, threatsToInstructions } from "../init/instruction-delivery.ts";
import { hiddenInstructions } from "../init/instruction-files.ts";
import { weakChecksIn } from "../init/weak-checks.ts";
import { projectIn } from "../init/work-tree-project.ts";
import { type Check, check } from "./check.ts";

/** @param readOnly a hook can do anything, so it is then not run */
export async function setupChecks(
  repository: Repository,
  readOnly: boolean,
  signal: AbortSignal,
): Promise<Check[]> {
  const top = repository.workTree;
  if (top === null) return [];
  try {
    const project = projectIn(top, ignoredPaths(repository, top));
    const checks = [
      ...weakChecksIn(project).map(({ problem, remedy }) =>
        check("weak-check", "warn", problem, remedy)
      ),
      ...[
        ...hiddenInstructions(project),
        ...lostInstructions(top),
        ...threatsToInstructions(top, project),
      ].map(({ problem, remedy }) => check("instructions", "warn", problem, remedy)),
      ...homeCacheWarnings(top).map((warning) =>
        check("home-cache", "warn", warning, "Or set HOME to a writable directory.")
      ),
    ];
    const target = installedTarget(repository, top);
    if (target === null) return checks;
    if (readOnly) return [...checks, check("push-hook", "skip", "--read-only runs no hook")];
    const gap = await examineHook(repository, top, target, signal);
    return [
      ...checks,
      gap
        ? check(
          "push-hook",
          "warn",
          `direct pushes are not stopped, because ${gap.problem}`,
          gap.remedy,
        )
        : check("push-hook", "ok", `the hook stops a push to ${target.branch} in every worktree`),
    ];
  } catch (error) {
    if (!isAgentqError(error)) throw error;
    return [check("setup", "skip", `the checks and the hook were not examined: ${error.message}`)];
  }
}
