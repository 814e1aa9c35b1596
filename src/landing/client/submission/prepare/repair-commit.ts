/** Shapes the commits of a repair so that the clone's hooks accept them, and a rebase keeps them. */
import { orElse } from "../../../../errors.ts";
import { readCommit, serializeCommit } from "../../../../git/objects/commit.ts";
import { storeTree } from "../../../../git/objects/tree-store.ts";
import { updateRef } from "../../../../git/refs/ref-update.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { mergeTrees } from "../../../../merge/merge-trees.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";
import type { Context } from "../../call/context.ts";
import { tasksOf } from "../../call/tasks.ts";
import { repairNote, splitTrailers } from "../../../integrate/messages.ts";
import { summaryOf, treeBefore } from "../../../integrate/provenance/commits.ts";
import { withPathsOf } from "../../../integrate/provenance/tree-edit.ts";
import { isPlaceholder } from "../../../integrate/title.ts";
import { editsInMerge, taskHistory } from "../../../clone/tasks/change.ts";
import { lastTicket, type Task } from "../../../clone/tasks/task.ts";
import { signIfConfigured } from "../../../clone/working-copy/identity.ts";

/** The subject and trailers are those of the task's own commit, which the clone's hooks have accepted. */
export function repairMessage({ objects }: Repository, task: Task): string {
  const commits = task.commits.flatMap((oid) => orElse([], () => [summaryOf(objects, oid)]));
  const model = commits.find(({ subject }) => subject === task.title) ??
    commits.find(({ subject }) => !isPlaceholder(subject));
  // Another clone's sign-off is not this one's to give.
  const trailers = model && !task.imported ? splitTrailers(model.message).trailers : [];
  const body = repairNote(lastTicket(task).ticket);
  return [model?.subject ?? task.title, body, trailers.join("\n")].join("\n\n");
}

/**
 * Moves the other edits of a merge into a commit on top, because `git pull --rebase` drops merges. An edit to lines
 * that the merge brought in stays there, where the gate examines it. Returns the new HEAD.
 */
export async function splitMerge(context: Context, merge: Oid): Promise<Oid> {
  const clone = context.repository();
  const { objects } = clone;
  const commit = readCommit(objects, merge);
  const history = taskHistory(objects, tasksOf(context).list());
  const tree = orElse(commit.tree, () => {
    const { automatic, paths } = editsInMerge(history, merge);
    if (paths.length === 0) return commit.tree;
    const ours = treeBefore(history, merge);
    const edited = withPathsOf(history, automatic, commit.tree, new Set(paths));
    const alone = mergeTrees(history, automatic, ours, edited, {});
    const again = mergeTrees(history, ours, alone.tree, automatic, {});
    const entangled = [...alone.stages, ...treePaths(history).differences(again.tree, edited)].map((
      { path },
    ) => path);
    return withPathsOf(
      history,
      commit.tree,
      automatic,
      new Set(paths.filter((path) => !entangled.includes(path))),
    );
  });
  if (tree === commit.tree) return merge;

  objects.batch(() => storeTree(objects, history, tree));
  const { author, committer, parents } = commit;
  const write = (fields: { tree: Oid; parents: readonly Oid[]; message: string }): Promise<Oid> =>
    signIfConfigured(
      clone,
      objects.write("commit", serializeCommit({ ...fields, author, committer })),
      context.signal,
    );
  const { message, subject } = summaryOf(objects, merge);
  const lower = await write({ tree, parents, message: `Merge commit '${parents[1]}'\n` });
  const head = await write({ tree: commit.tree, parents: [lower], message });
  updateRef(clone, { ref: "HEAD", old: merge, new: head, message: `commit: ${subject}` });
  return head;
}
