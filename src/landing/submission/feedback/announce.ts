/** Says, before a ticket is queued, which commits go with it and which tags do not. It reads only the clone. */
import { parseIdentity } from "../../../git/objects/identity.ts";
import { peel } from "../../../git/objects/tag.ts";
import { withPackedRefs } from "../../../git/refs/packed-refs.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import { tasksOf } from "../../call/tasks.ts";
import { summaryOf } from "../../integrate/provenance/commits.ts";
import { cloneHistory } from "../../integrate/provenance/reflog.ts";
import type { TaskClaim } from "../../tasks/claim.ts";
import { findHoldings, isMerge, orElse } from "../../tasks/holdings.ts";
import { quoteTitle, ticketNumbers } from "../../tasks/naming.ts";
import { upstreamOf } from "../admit/clone-view.ts";
import type { Admitted } from "../admit/types.ts";
import { configAt } from "../prepare/advice.ts";
import type { Pipeline, Prepared } from "../types.ts";

const LISTED = 5;
const TAGS = "refs/tags/";

/** Both may be intended, so they stay out of the result's `warnings`, which scripts test. */
export async function announceContents(
  { context, options }: Pipeline,
  admitted: Admitted,
  prepared: Prepared,
): Promise<void> {
  const { task } = admitted;
  if (task === null || task.isResolution || prepared.isRepair) return;
  const hasMessage = options.message !== undefined;
  const madeHead = hasMessage && !prepared.isRepeat && !prepared.namesOtherWork;
  const older = task.commits.filter((oid) => !madeHead || oid !== task.head);
  if (older.length === 0) return;
  const others = hasMessage ? orElse(null, () => otherCommits(context, task, prepared)) : null;
  if (others) context.progress.warn(others);
  const tags = await tagsLeftBehind(admitted, older);
  if (tags) context.progress.warn(tags);
}

/** Names the commits that the message does not describe, and that no task accounts for. */
function otherCommits(
  context: Context,
  { head, commits }: TaskClaim,
  { namesOtherWork }: Prepared,
): string | null {
  const clone = context.repository();
  // A task without a ticket may come from a submit that failed before it could name anything.
  const submitted = tasksOf(context).list().filter((task) => ticketNumbers(task).length > 0);
  const search = { commits, history: cloneHistory(clone, null), rewritten: new Set<Oid>() };
  const others = findHoldings(clone, submitted, search).fresh
    .filter((oid) => (namesOtherWork || oid !== head) && !isMerge(clone, oid));
  if (others.length === 0) return null;
  const named = others.map((oid) => {
    const { subject, author } = summaryOf(clone.objects, oid);
    return `${oid.slice(0, 12)} ${quoteTitle(subject)} by ${parseIdentity(author).name}`;
  });
  const count = others.length === 1 ? "an earlier commit" : `${others.length} earlier commits`;
  return `this submit takes along ${count}: ${listed(named)}`;
}

async function tagsLeftBehind(
  { admission, request }: Admitted,
  commits: readonly Oid[],
): Promise<string | null> {
  if (request.merge) return null;
  const clone = admission.context.repository();
  const tags = orElse([], () => tagsAt(clone, new Set(commits)));
  if (tags.length === 0) return null;
  const config = await configAt(clone.objects, upstreamOf(admission) ?? request.candidate);
  if (config === null || config.method === "merge") return null;
  // A rebase keeps the commits if they are still on the tip when their turn comes.
  const cause = config.method === "squash" ? "the squash will" : "a rebase may";
  const noun = tags.length === 1 ? "tag" : "tags";
  return `${cause} leave the ${noun} ${
    listed(tags)
  } off the branch. Tag the commit that lands instead.`;
}

function tagsAt({ refs, objects, commonDir }: Repository, commits: ReadonlySet<Oid>): string[] {
  // This saves reading an object for each of a project's releases.
  const packed = withPackedRefs(commonDir, (all) => all.list(TAGS));
  const targets = new Map(packed.map(({ oid, peeled }) => [oid, peeled]));
  return refs.list(TAGS)
    .filter(({ oid }) => commits.has(targets.get(oid) ?? orElse(oid, () => peel(objects, oid).oid)))
    .map(({ name }) => name.slice(TAGS.length));
}

const listed = (items: readonly string[]): string =>
  items.slice(0, LISTED).join(", ") +
  (items.length > LISTED ? ` and ${items.length - LISTED} more` : "");
