/** Counts the tasks that `paths` might have let land at once. It goes by the names of files, so it is only advice. */
import { isAgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import type { Context } from "../call/context.ts";
import type { LandingSession } from "../call/session.ts";
import { NO_TIP } from "../../queue/chain/messages.ts";
import { hasSlowLocalChecks } from "../../reports/costs/summary.ts";
import { finishedTickets } from "../../reports/history.ts";
import type { StatsDocument } from "../../reports/documents/schemas.ts";

/** Each landing costs a comparison of two trees, which a shallow clone has to fetch. */
const MAX_RESULTS = 30;
const PROSE = /^(?:docs?|\.beads|backlog)\/|\.(?:md|rst|adoc)$/i;

/** Undefined if there are none, or if every check has its `paths`. */
export async function docsOnlyTasks(
  context: Context,
  { origin, queue, snapshot }: LandingSession,
  stats: StatsDocument,
): Promise<StatsDocument["docsOnly"]> {
  if (snapshot.tip === null || !hasSlowLocalChecks(stats)) return undefined;
  const { treePaths } = await import("../../../merge/tree-paths.ts");
  const { readingTrees } = await import("../call/read-trees.ts");
  const { readBranchConfig } = await import("../../settings/branch-config.ts");
  try {
    const steps: [Oid, Oid][] = [];
    const last = Math.min(MAX_RESULTS, stats.tickets);
    for await (const { result } of finishedTickets(queue.chains, snapshot, last, context.signal)) {
      const { tip, landed } = result.message;
      if (landed && tip !== NO_TIP) steps.push([tip, landed]);
    }
    const commits = [...steps.flat(), snapshot.tip];
    const tasks = await readingTrees(context, origin, commits, (objects, trees) => {
      if (readBranchConfig(objects, trees.at(-1)!).checks.every(({ paths }) => paths)) return 0;
      const { differences } = treePaths(objects);
      return steps.filter((_, i) =>
        differences(trees[2 * i]!, trees[2 * i + 1]!).every(({ path }) => PROSE.test(path))
      ).length;
    });
    return tasks ? { tasks, examined: steps.length } : undefined;
  } catch (error) {
    // The figures are right without the advice.
    if (!isAgentqError(error) || context.signal.aborted) throw error;
    return undefined;
  }
}
