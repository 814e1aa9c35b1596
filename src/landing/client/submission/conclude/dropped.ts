/** Tells an author which of its files another clone's repair has left out of the landing. */
import { isAgentqError } from "../../../../errors.ts";
import type { Oid } from "../../../../git/types.ts";
import { pathText } from "../../../../merge/state.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import { tasksOf } from "../../call/tasks.ts";
import { withWarnings } from "../../../reports/documents/documents.ts";
import { summaryOf } from "../../../integrate/provenance/commits.ts";
import type { ResultDocument } from "../../../reports/documents/result-schema.ts";
import { createWorkingObjects } from "../../../queue/objects/working-objects.ts";
import { ownChange, taskHistory } from "../../../clone/tasks/change.ts";
import type { Task } from "../../../clone/tasks/task.ts";

export async function withDroppedFiles(
  context: Context,
  session: LandingSession,
  task: Task,
  document: ResultDocument,
): Promise<ResultDocument> {
  const { tip, landed, candidate } = document;
  const own = task.tickets.findLast(({ isForeign, after }) => !isForeign && !after);
  if (!own || own.candidate === candidate || tip === null || landed === null) return document;
  function findDropped(): string[] {
    const history = taskHistory(context.repository().objects, tasksOf(context).list());
    const between = (from: Oid, to: Oid): Set<string> =>
      new Set(treePaths(history).differences(from, to).map(({ path }) => path));
    const [before, after] = [summaryOf(history, tip!).tree, summaryOf(history, landed!).tree];
    const { from, to } = ownChange(
      history,
      { base: own!.base ?? null, head: own!.candidate },
      tip!,
    );
    const [changed, differing] = [between(before, after), between(to, after)];
    return [...between(from, to)].filter((path) => differing.has(path) && !changed.has(path))
      .map((path) => pathText(path));
  }
  try {
    const objects = createWorkingObjects(session.origin, context.repository().objects);
    const dropped = await objects.withLazyFetch(findDropped, context.signal);
    return dropped.length > 0 ? { ...document, dropped } : document;
  } catch (error) {
    if (!isAgentqError(error) || context.signal.aborted) throw error;
    return withWarnings(document, [
      `the repair could not be compared with your version: ${error.message}`,
    ]);
  }
}
