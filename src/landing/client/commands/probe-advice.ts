/** Decides whether `stats` and `report` advise a `rerun`. */
import { isAgentqError } from "../../../errors.ts";
import type { Context } from "../call/context.ts";
import type { LandingSession } from "../call/session.ts";
import { isSlowedByBisection } from "../../reports/costs/summary.ts";
import { canProbe } from "../../checks/runs/failed-files.ts";
import type { StatsDocument } from "../../reports/documents/schemas.ts";

/** Reads the branch's settings only if the figures call for the advice. */
export async function wouldProbesHelp(
  context: Context,
  { origin, snapshot: { tip } }: LandingSession,
  stats: StatsDocument,
): Promise<boolean> {
  if (tip === null || !isSlowedByBisection(stats)) return false;
  const { readingTrees } = await import("../call/read-trees.ts");
  const { readBranchConfig } = await import("../../settings/branch-config.ts");
  try {
    return await readingTrees(context, origin, [tip], (objects, [tree]) => {
      const { checks, parallel, batch } = readBranchConfig(objects, tree!);
      return parallel > 1 && batch > 1 && checks.length > 0 &&
        !checks.some(({ run, rerun }) => canProbe({ command: run, rerun }));
    }) ?? false;
  } catch (error) {
    // The figures are right without the advice.
    if (!isAgentqError(error) || context.signal.aborted) throw error;
    return false;
  }
}
