/** Adds advice on the settings to the figures of `stats` and `report`. It reads the branch only if the figures call for that. */
import type { Oid } from "../../../git/types.ts";
import { canProbe } from "../../checks/runs/failed-files.ts";
import { installsByItself } from "../../checks/runs/own-install.ts";
import type { Context } from "../call/context.ts";
import type { LandingSession } from "../call/session.ts";
import { NO_TIP } from "../../queue/chain/messages.ts";
import { clipped } from "../../reports/costs/attempt.ts";
import { hasSlowLocalChecks, isSlowedByBisection } from "../../reports/costs/summary.ts";
import { finishedTickets } from "../../reports/history.ts";
import type { StatsDocument } from "../../reports/documents/schemas.ts";
import { unlessFailed } from "../call/optional.ts";

/** Each landing costs a comparison of two trees, which a shallow clone has to fetch. */
const MAX_RESULTS = 30;
/** A shorter run has spent little on an install. */
const BRIEF_RUN_MS = 1000;
const PROSE = /^(?:docs?|\.beads|backlog)\/|\.(?:md|rst|adoc)$/i;

/** The figures are right without the advice, so errors are ignored. */
export async function addAdvice(
  context: Context,
  session: LandingSession,
  stats: StatsDocument,
): Promise<void> {
  if (session.snapshot.tip === null) return;
  const advisesProbes = isSlowedByBisection(stats) &&
    await unlessFailed(context, false, () => wouldProbesHelp(context, session));
  if (advisesProbes) stats.advisesProbes = true;
  const docsOnly = hasSlowLocalChecks(stats) &&
    await unlessFailed(context, undefined, () => docsOnlyTasks(context, session, stats));
  if (docsOnly) stats.docsOnly = docsOnly;
  const installing = await unlessFailed(
    context,
    null,
    () => installingCheck(context, session, stats),
  );
  if (installing) stats.installingCheck = clipped(installing);
}

/** A required or recent check that installs in each run, because the branch has no setting that keeps its packages. */
async function installingCheck(
  context: Context,
  { origin, queue, snapshot }: LandingSession,
  { tickets, timeToLand }: StatsDocument,
): Promise<string | null> {
  // A result names only the last command of its run.
  const recent: string[] = [];
  const last = Math.min(MAX_RESULTS, tickets);
  for await (const { result } of finishedTickets(queue.chains, snapshot, last, context.signal)) {
    recent.push(result.message.agentq?.verify?.cmd ?? "");
  }
  if (!recent.some(installsByItself) && (timeToLand?.checkMs ?? 0) < BRIEF_RUN_MS) return null;
  const { readingTrees } = await import("../call/read-trees.ts");
  const { readBranchConfig } = await import("../../settings/branch-config.ts");
  return await readingTrees(context, origin, [snapshot.tip!], (objects, [tree]) => {
    const { setup, verify } = readBranchConfig(objects, tree!);
    return setup ? null : [...verify, ...recent].find(installsByItself);
  }) ?? null;
}

/** Whether to advise a `rerun`. */
async function wouldProbesHelp(
  context: Context,
  { origin, snapshot: { tip } }: LandingSession,
): Promise<boolean> {
  const { readingTrees } = await import("../call/read-trees.ts");
  const { readBranchConfig } = await import("../../settings/branch-config.ts");
  return await readingTrees(context, origin, [tip!], (objects, [tree]) => {
    const { checks, parallel, batch } = readBranchConfig(objects, tree!);
    return parallel > 1 && batch > 1 && checks.length > 0 &&
      !checks.some(({ run, rerun }) => canProbe({ command: run, rerun }));
  }) ?? false;
}

/**
 * Counts the tasks that `paths` might have let land at once. It goes by the names of files, so it is only advice.
 * Undefined if there are none, or if every check has its `paths`.
 */
async function docsOnlyTasks(
  context: Context,
  { origin, queue, snapshot }: LandingSession,
  stats: StatsDocument,
): Promise<StatsDocument["docsOnly"]> {
  const { treePaths } = await import("../../../merge/tree-paths.ts");
  const { readingTrees } = await import("../call/read-trees.ts");
  const { readBranchConfig } = await import("../../settings/branch-config.ts");
  const steps: [Oid, Oid][] = [];
  const last = Math.min(MAX_RESULTS, stats.tickets);
  for await (const { result } of finishedTickets(queue.chains, snapshot, last, context.signal)) {
    const { tip, landed } = result.message;
    if (landed && tip !== NO_TIP) steps.push([tip, landed]);
  }
  const commits = [...steps.flat(), snapshot.tip!];
  const tasks = await readingTrees(context, origin, commits, (objects, trees) => {
    if (readBranchConfig(objects, trees.at(-1)!).checks.every(({ paths }) => paths)) return 0;
    const { differences } = treePaths(objects);
    return steps.filter((_, i) =>
      differences(trees[2 * i]!, trees[2 * i + 1]!).every(({ path }) => PROSE.test(path))
    ).length;
  });
  return tasks ? { tasks, examined: steps.length } : undefined;
}
