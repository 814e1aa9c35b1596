/** Says which landed tasks have changed the files that the log of a refusal mentions. */
import type { Context } from "../../call/context.ts";
import { landerOptionsOf } from "../../call/lander-setup.ts";
import { landerOptions } from "../../call/options.ts";
import type { LandingSession } from "../../call/session.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";
import type { ResultEntry, TicketEntry } from "../../../queue/chain/chain.ts";
import type { ElectionOptions } from "../../../lander/loop/lander-options.ts";
import type { OtherChange } from "../../../checks/runs/failure-notice.ts";
import { holds } from "../../../clone/tasks/holdings.ts";
import { changedMeanwhile } from "../../../lander/train/collisions/meanwhile.ts";
import { unlessFailed } from "../../call/optional.ts";
import { hasOvertaken } from "../conclude/results.ts";

/** Empty without a clone, because the whole project would have to be fetched for this. */
export async function changedUnderRefusal(
  context: Context,
  { session: { queue: { chains }, snapshot }, entry }: {
    session: LandingSession;
    entry?: TicketEntry | null | undefined;
  },
  result: ResultEntry,
  { workshop }: ElectionOptions,
): Promise<OtherChange[]> {
  const { signal } = context;
  const { ticket, candidate, tip, report = "" } = result.message;
  const clone = context.repositoryOrNull();
  if (clone === null) return [];
  if (clone.objects.has(candidate) && holds(clone, candidate, tip)) return [];
  return await unlessFailed(context, [], async () => {
    const { message } = entry ?? await chains.find("queue", snapshot.queue!, ticket, signal);
    const done = hasOvertaken(result) ? snapshot.done : result;
    const branch = { chains, snapshot: { ...snapshot, done }, workspace: await workshop() };
    return await changedMeanwhile({ ticket: message, log: report, ahead: [] }, branch, signal);
  });
}

/** Adds those changes to a refusal, for a command that lands nothing. */
export async function withCollisions<Document extends ResultDocument>(
  context: Context,
  found: { session: LandingSession; entry?: TicketEntry },
  result: ResultEntry,
  document: Document,
): Promise<Document> {
  if (document.blame !== "ticket") return document;
  const options = { ...landerOptions.parse({}), noDetach: true };
  const lander = landerOptionsOf(context, options, found.session);
  const changes = await changedUnderRefusal(context, found, result, lander);
  return changes.length > 0 ? { ...document, changedMeanwhile: changes } : document;
}
