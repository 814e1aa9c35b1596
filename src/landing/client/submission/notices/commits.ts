/** Says which commits go with a ticket, and what still points at those that its landing replaces. */
import { parseIdentity } from "../../../../git/objects/identity.ts";
import { peel } from "../../../../git/objects/tag.ts";
import { listPaths } from "../../../../git/paths/path-quote.ts";
import { storedPeels } from "../../../../git/refs/refs.ts";
import { readReflog } from "../../../../git/refs/reflog.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { tasksOf } from "../../call/tasks.ts";
import { summaryOf } from "../../../integrate/provenance/commits.ts";
import { lineagesOf } from "../../../integrate/provenance/originals.ts";
import { cloneHistory } from "../../../integrate/provenance/reflog.ts";
import { readText } from "../../../clone/guard/findings.ts";
import { findHoldings, isMerge, orElse, unlandedCommits } from "../../../clone/tasks/holdings.ts";
import { quoteTitle, ticketNumbers } from "../../../clone/tasks/naming.ts";
import { upstreamOf } from "../admit/clone-view.ts";
import { configAt } from "../prepare/advice.ts";
import { listed } from "./listed.ts";
import type { Submission } from "./types.ts";

const TAGS = "refs/tags/";
/** Git abbreviates an id to at least this many digits. */
const SHORT_ID = 7;

/** The task's commits, without one that this call has made. */
function olderCommits({ task, prepared, hasMessage }: Submission): readonly Oid[] {
  const madeHead = hasMessage && !prepared.isRepeat && !prepared.namesOtherWork;
  return task?.commits.filter((oid) => !madeHead || oid !== task.head) ?? [];
}

/** The task's commits that a linked worktree had when it was added, and their amended or rebased versions. */
function inheritedCommits({ context, task, admitted }: Submission): readonly Oid[] {
  const clone = context.repository();
  if (task === null || clone.gitDir === clone.commonDir) return [];
  const first = readReflog(clone).at(-1);
  const upstream = upstreamOf(admitted.admission);
  if (first === undefined || upstream === null) return [];
  const atStart = new Set(unlandedCommits(clone, [], first.old ?? first.new, upstream));
  if (atStart.size === 0) return [];
  const lineages = lineagesOf(clone.objects, task.commits, cloneHistory(clone, null));
  return task.commits.filter((oid) =>
    [oid, ...lineages.get(oid)!.versions].some((version) => atStart.has(version))
  );
}

/** Names the commits that the message does not describe or that the worktree inherited, unless a task accounts for them. */
export function earlierCommits(submission: Submission): string | null {
  const { context, task, hasMessage, prepared: { namesOtherWork } } = submission;
  const earlier = new Set(
    hasMessage
      ? olderCommits(submission).filter((oid) => namesOtherWork || oid !== task!.head)
      : inheritedCommits(submission).filter((oid) => oid !== task!.head),
  );
  if (earlier.size === 0) return null;
  const { commits } = task!;
  const clone = context.repository();
  // A task without a ticket may come from a submit that failed before it could name anything.
  const submitted = tasksOf(context).list().filter((task) => ticketNumbers(task).length > 0);
  const search = { commits, history: cloneHistory(clone, null), rewritten: new Set<Oid>() };
  const others = findHoldings(clone, submitted, search).fresh
    .filter((oid) => earlier.has(oid) && !isMerge(clone, oid));
  if (others.length === 0) return null;
  const named = others.map((oid) => {
    const { subject, author } = summaryOf(clone.objects, oid);
    return `${oid.slice(0, 12)} ${quoteTitle(subject)} by ${parseIdentity(author).name}`;
  });
  const count = others.length === 1 ? "an earlier commit" : `${others.length} earlier commits`;
  return `this submit takes along ${count}: ${listed(named)}`;
}

/** The start of a sentence about a landing that gives the commits new ids. Null if it keeps them. */
async function rewriteOf(
  { context, admitted: { admission, request } }: Submission,
): Promise<string | null> {
  if (request.merge) return null;
  const config = await configAt(
    context.repository().objects,
    upstreamOf(admission) ?? request.candidate,
  );
  if (config === null || config.method === "merge") return null;
  // A rebase keeps the commits if they are still on the tip when their turn comes.
  return config.method === "squash" ? "the squash will" : "a rebase may";
}

export async function tagsLeftBehind(submission: Submission): Promise<string | null> {
  const commits = new Set(olderCommits(submission));
  const tags = commits.size === 0 ? [] : tagsAt(submission.context.repository(), commits);
  const cause = tags.length > 0 && await rewriteOf(submission);
  if (!cause) return null;
  const noun = tags.length === 1 ? "tag" : "tags";
  return `${cause} leave the ${noun} ${
    listed(tags)
  } off the branch. Tag the commit that lands instead.`;
}

/** Names the task's commits whose ids it has written into files, such as `.git-blame-ignore-revs`. */
export async function citedCommits(submission: Submission): Promise<string | null> {
  const { context, task, files } = submission;
  // A commit cannot hold its own id.
  const earlier = task?.commits.filter((oid) => oid !== task.head) ?? [];
  if (earlier.length === 0) return null;
  const { objects } = context.repository();
  const byShortId = new Map(earlier.map((oid) => [oid.slice(0, SHORT_ID), oid]));
  const [cited, paths] = [new Set<string>(), new Set<string>()];
  for (const { path, after } of files) {
    for (const [id] of (readText(objects, after)?.text ?? "").matchAll(/\b[0-9a-f]{7,64}\b/g)) {
      const commit = byShortId.get(id.slice(0, SHORT_ID));
      if (!commit?.startsWith(id)) continue;
      cited.add(commit.slice(0, 12));
      paths.add(path);
    }
  }
  const cause = cited.size > 0 && await rewriteOf(submission);
  if (!cause) return null;
  const noun = cited.size === 1 ? "commit" : "commits";
  return `${cause} replace the ${noun} ${listed([...cited])}, cited in ${listPaths([...paths])}. ` +
    "Cite the commit that lands instead.";
}

function tagsAt(clone: Repository, commits: ReadonlySet<Oid>): string[] {
  const { refs, objects } = clone;
  // This saves reading an object for each of a project's releases.
  const targets = storedPeels(clone, TAGS);
  return refs.list(TAGS)
    .filter(({ oid }) => commits.has(targets.get(oid) ?? orElse(oid, () => peel(objects, oid).oid)))
    .map(({ name }) => name.slice(TAGS.length));
}
