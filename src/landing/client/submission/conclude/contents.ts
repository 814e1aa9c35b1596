/** Adds to a result what its submitter needs to recognize it: the title and the files. */
import { orElse } from "../../../../errors.ts";
import { pathText } from "../../../../merge/state.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import type { ResultEntry } from "../../../queue/chain/chain.ts";
import { summaryOf } from "../../../integrate/provenance/commits.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";

/** How many paths a document lists. */
const MAX_PATHS = 100;

/** Nothing is fetched. If this machine lacks the landed commit, the document has no files. */
export function withContents(
  context: Context,
  { origin }: LandingSession,
  { message: { agentq } }: ResultEntry,
  given: ResultDocument,
): ResultDocument {
  const document = { ...given, ...(agentq?.subject && { title: agentq.subject }) };
  const { tip, landed } = document;
  const clone = context.repositoryOrNull();
  if (landed === null) return document;
  const objects = origin.objects() ?? clone?.objects;
  if (objects === undefined || tip === null) return document;
  return orElse(document, () => {
    const paths = treePaths(objects)
      .differences(summaryOf(objects, tip).tree, summaryOf(objects, landed).tree)
      .map(({ path }) => pathText(path)).sort();
    return { ...document, changed: { count: paths.length, paths: paths.slice(0, MAX_PATHS) } };
  });
}
