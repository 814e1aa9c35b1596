/** Commits for `commit` and `submit -m`. Only the conclusion of a merge loads the code that regenerates files. */
import { readMergeHeads } from "../../../../git/merge-state/merge-state.ts";
import { commit, type CommitOptions } from "../../../clone/working-copy/commit.ts";
import type { RegenerateOptions } from "../../../clone/working-copy/regenerate.ts";
import type { CommitDocument } from "../../../clone/working-copy/schemas.ts";
import type { Context } from "../../call/context.ts";

export async function commitInClone(
  context: Context,
  given: CommitOptions & Pick<RegenerateOptions, "drops">,
): Promise<CommitDocument> {
  const { remote, branch, signal, progress } = context;
  const repository = context.repository();
  const options = { ...given, remote, branch, signal, onOutput: progress.stream };
  if (readMergeHeads(repository.gitDir).length === 0) return await commit(repository, options);
  const { regenerateAndCommit } = await import("../../../clone/working-copy/regenerate.ts");
  return await regenerateAndCommit(repository, context.origin, {
    ...options,
    onNote: progress.line,
  });
}
