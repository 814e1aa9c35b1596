/**
 * In a run of several tickets, `HEAD` is a commit that changes the files of them all, so whatever looks at the last commit
 * sees every ticket. It has the author of the last ticket's commit, and is never published.
 *
 * It is a merge only if that commit is one, because `git show` and `git diff-tree` list no files for a merge. Otherwise its
 * parent has the files of the base, and the tickets' commits stay in the history for checks of their messages.
 *
 *     base ────────────── HEAD          base ── 4 ── 5 ── 6 ── undo ── HEAD
 *       └── 4 ── 5 ── 6 ──┘
 */
import { readCommit, serializeCommit } from "../../../git/objects/commit.ts";
import { hashObject } from "../../../git/objects/oid.ts";
import type { Oid } from "../../../git/types.ts";
import { BATCH_MESSAGE } from "../../checks/runs/batch-message.ts";
import type { CheckoutRequest } from "../../checks/runs/runner.ts";
import type { WorkingObjects } from "../../queue/objects/working-objects.ts";

/** The commit that the checks of a run find in `HEAD`. @throws `object-missing` */
export function headOfRun(objects: WorkingObjects, request: CheckoutRequest): Oid {
  const { commit, base, tickets } = request;
  if (tickets.length < 2 || base === null || commit === base) return commit;
  const read = (oid: Oid) => readCommit(objects, oid);
  const last = read(commit);
  if (last.parents[0] === base) return commit;
  function write(tree: Oid, parents: Oid[]): Oid {
    const data = serializeCommit({
      ...last,
      tree,
      parents,
      headers: [],
      message: `${BATCH_MESSAGE}\n`,
    });
    const oid = hashObject("commit", data, objects.format);
    objects.keep([{ oid, type: "commit", data }]);
    return oid;
  }
  const isMerge = last.parents.length > 1;
  return write(last.tree, isMerge ? [base, commit] : [write(read(base).tree, [commit])]);
}
