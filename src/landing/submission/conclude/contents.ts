/** Adds to a result what its submitter needs to recognize it: the title, the files, and how to give a refused task up. */
import { isAgentqError } from "../../../errors.ts";
import { pathText } from "../../../merge/state.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { commandFor } from "../../call/commands.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, placeOfQueue, stateOrNull } from "../../call/session.ts";
import type { ResultEntry } from "../../chain/chain.ts";
import { REASONS } from "../../chain/reasons.ts";
import { parentsOf, summaryOf } from "../../integrate/provenance/commits.ts";
import type { ResultDocument } from "../../schemas.ts";
import type { Oid } from "../../../git/types.ts";
import type { Queue } from "../../chain/snapshot.ts";
import { flagFor } from "../../integrate/earlier-work.ts";
import { readTasks } from "../../outbox/tasks.ts";
import { contains } from "../admit/clone-view.ts";

/** How many paths a document lists. */
const MAX_PATHS = 100;

/** Nothing is fetched. If this machine lacks the landed commit, the document has no files. */
export function withContents(
  context: Context,
  { origin, queue }: LandingSession,
  { message: { agentq } }: ResultEntry,
  given: ResultDocument,
): ResultDocument {
  const document = { ...given, ...(agentq?.subject && { title: agentq.subject }) };
  const { candidate, tip, landed, reason, undone } = document;
  const clone = context.repositoryOrNull();
  if (landed === null) {
    const words = reason === REASONS.nothing || undone ? null : givingUp(context, queue, candidate);
    return words === null ? document : { ...document, giveUp: commandFor(context, queue, words) };
  }
  const objects = origin.objects() ?? clone?.objects;
  if (objects === undefined || tip === null) return document;
  try {
    const paths = treePaths(objects)
      .differences(summaryOf(objects, tip).tree, summaryOf(objects, landed).tree)
      .map(({ path }) => pathText(path)).sort();
    return { ...document, changed: { count: paths.length, paths: paths.slice(0, MAX_PATHS) } };
  } catch (error) {
    if (!isAgentqError(error)) throw error;
    return document;
  }
}

/** Discarding takes all of the clone's work, so it is offered only while that ends with the refused task. */
function givingUp(context: Context, queue: Queue, candidate: Oid): string | null {
  const clone = context.repositoryOrNull();
  const head = clone?.workTree ? clone.head().oid : null;
  if (head === candidate) return "sync --discard";
  const state = stateOrNull(context);
  if (head === null || state === null) return null;
  const [task] = readTasks(state, placeOfQueue(context, queue), candidate);
  const commits = task?.keys.filter((key) =>
    key.length === head.length && contains(context, head, key) &&
    parentsOf(clone!.objects, key).length === 1
  );
  return commits?.length ? `sync ${flagFor("--set-aside", commits)}` : null;
}
