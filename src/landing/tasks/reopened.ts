/** Tells the repair of a reopened task from other work that git has checked out since. */
import { commitsBetween } from "../../git/history/history.ts";
import type { Repository } from "../../git/repository/repository.ts";
import type { Oid } from "../../git/types.ts";
import { recordedIn } from "../integrate/provenance/headers.ts";
import { rewrittenCommits } from "../integrate/provenance/reflog.ts";
import { holds, orElse } from "./holdings.ts";
import type { Task } from "./task.ts";

/** Whether a commit holds the one that `reopen` left HEAD on, or is recorded as made from it. */
export function continuesReopened(
  clone: Repository,
  task: Task,
  commit: Oid,
  upstream: Oid | null,
): boolean {
  if (task.mark !== "reopened") return false;
  const at = task.reopenedAt ?? task.head;
  return holds(clone, commit, at) || orElse(false, () => {
    const rewritten = rewrittenCommits(clone, commit, upstream);
    return [...rewritten, ...commitsBetween(clone.objects, upstream ?? at, commit)]
      .some((oid) => oid === at || recordedIn(clone.objects, oid).sources.includes(at));
  });
}
