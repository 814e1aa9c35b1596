/** Asks the layer above for the jobs of `agentq run`, on a machine that has had any. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Jobs } from "../../../reports/jobs.ts";
import type { Context } from "../../call/context.ts";
import type { Call } from "../../call/options.ts";
import { stateOrNull } from "../../call/session.ts";

export const jobsDirectory = (state: string): string => join(state, "jobs");

/** Null if nothing was read. */
export async function runJobsOf(
  context: Context & Pick<Call<never>, "readJobs">,
  branch: string,
  scope: "problems" | "all",
): Promise<Jobs | null> {
  const state = stateOrNull(context);
  if (state === null || !existsSync(jobsDirectory(state))) return null;
  return await context.readJobs?.(context, branch, scope) ?? null;
}
