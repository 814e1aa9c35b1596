/** Shows the commits that have not landed, and their changes. */
import { commitInfo } from "../../git/history/history.ts";
import { expandTree } from "../../git/index/tree-leaves.ts";
import { commitMessage, parseCommit } from "../../git/objects/commit.ts";
import { withLazyFetch } from "../../git/objects/lazy-fetch.ts";
import { pacer } from "../../git/repository/pacer.ts";
import type { Repository } from "../../git/repository/repository.ts";
import { EMPTY_TREE, type Oid, type Origin } from "../../git/types.ts";
import { headTree } from "../../git/worktree/status.ts";
import { mergeSteps } from "../../merge/merge-commits.ts";
import { overlay } from "../../merge/overlay.ts";
import { inTurns } from "../../merge/steps.ts";
import { newCommits } from "../integrate/rewritten.ts";
import { diffFiles, type DiffOptions } from "./diff.ts";
import type { DiffDocument } from "./schemas.ts";
import { openWorkingCopy } from "./state.ts";
import { fetchUpstream, landedHistory, type UpstreamOptions } from "./upstream.ts";

export interface OutgoingOptions extends DiffOptions, UpstreamOptions {
  /** Receives the commits before the first patch. */
  readonly onCommits?: ((commits: NonNullable<DiffDocument["commits"]>) => void) | undefined;
}

/**
 * Fetches the branch, and compares HEAD with the point where it left the branch. Commits that were squashed or rebased
 * count as landed.
 * @throws `branch-unknown`, `unrelated-histories`, and the errors of a fetch
 */
export async function diffOutgoing(
  repository: Repository,
  origin: Origin,
  options: OutgoingOptions = {},
): Promise<DiffDocument> {
  const { objects } = repository;
  const { signal } = options;
  const { merging, warnings } = openWorkingCopy(repository);
  const head = repository.head().oid;
  const { branch, tip, fetch } = await fetchUpstream(repository, origin, options);
  let scratch = overlay(objects);
  let base = EMPTY_TREE;
  let unlanded: Oid[] = [];
  if (head !== null && tip !== null) {
    scratch = overlay(await landedHistory(repository, origin, { ...options, branch }, head, tip));
    unlanded = newCommits(scratch, tip, head).reverse();
    // Several merge bases are combined into one tree, as in a landing.
    const merge = () => inTurns(mergeSteps(scratch, tip, head, {}), pacer(signal));
    base = (await withLazyFetch(merge, fetch)).baseTree;
  } else if (head !== null) {
    const all = new Set([head]);
    for (const oid of all) commitInfo(objects, oid).parents.forEach((parent) => all.add(parent));
    unlanded = [...all];
  }
  const commits = unlanded.map((commit) => ({
    commit,
    subject: commitMessage(parseCommit(objects.read(commit).data, commit)).split(/\r?\n/, 1)[0]!,
  }));
  options.onCommits?.(commits);
  const leavesOf = (tree: Oid) => withLazyFetch(() => expandTree(scratch, tree).leaves, fetch);
  const [before, after] = [await leavesOf(base), await leavesOf(headTree(repository))];
  const files = await diffFiles(repository, { objects: scratch, before, after, fetch }, options);
  return { schema: "agentq.diff/1", head, merging: merging.length > 0, commits, files, warnings };
}
