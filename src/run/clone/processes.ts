/** Ends the processes that an agent has left, also those in a session of their own. */
import { realPath } from "../../landing/checks/checkouts/checkouts.ts";
import { stop } from "../../landing/checks/runs/attempt.ts";
import { systemClock } from "../../platform/clock.ts";
import { readSystemFile } from "../../platform/fs/system-file.ts";
import { WATCHED } from "../../platform/process/watcher.ts";
import { isFlagged, listEnvironments, type MarkedProcess } from "../../platform/process/marked.ts";

/** The agent's environment has its clone's path in this variable. */
export const MARK = "AGENTQ_JOB_CLONE";

/** A helper of the agent's program may take this long to follow it. */
const EXIT_LAG_MS = 500;

/** A process that has lost its environment counts if it works in the clone. The service of a check's setup stays. */
function processesIn(clone: string): number[] {
  const inside = `${realPath(clone)}/`;
  const belongs = ({ pid, environment, unmarked }: MarkedProcess): boolean =>
    (environment.includes(`${MARK}=${clone}\0`) || `${unmarked?.cwd}/`.startsWith(inside)) &&
    !isFlagged(pid);
  return listEnvironments()?.filter(belongs).map(({ pid }) => pid) ?? [];
}

export const endProcesses = (clone: string): Promise<void> => stop(() => processesIn(clone));

/** The names of the processes that outlive the agent. Their arguments may have secrets. */
export async function leftoversIn(clone: string): Promise<string[]> {
  const read = (pid: number, name: string): string => readSystemFile(`/proc/${pid}/${name}`);
  const left = processesIn(clone).filter((pid) => !read(pid, "cmdline").includes(WATCHED));
  if (left.length > 0) await systemClock.sleep(EXIT_LAG_MS);
  return left.filter((pid) => read(pid, "cmdline") !== "").map((pid) => read(pid, "comm").trim());
}
