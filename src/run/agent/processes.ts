/** Ends the processes that an agent has left, also those in a session of their own. */
import { realPath } from "../../landing/checks/checkouts/checkouts.ts";
import { stop } from "../../landing/checks/runs/attempt.ts";
import { isFlagged, listEnvironments, type MarkedProcess } from "../../platform/process/marked.ts";

/** The agent's environment has its clone's path in this variable. */
export const MARK = "AGENTQ_JOB_CLONE";

/** A process that has lost its environment counts if it works in the clone. The service of a check's setup stays. */
export function endProcesses(clone: string): Promise<void> {
  const inside = `${realPath(clone)}/`;
  const belongs = ({ pid, environment, unmarked }: MarkedProcess): boolean =>
    (environment.includes(`${MARK}=${clone}\0`) || `${unmarked?.cwd}/`.startsWith(inside)) &&
    !isFlagged(pid);
  return stop(() => listEnvironments()?.filter(belongs).map(({ pid }) => pid) ?? []);
}
