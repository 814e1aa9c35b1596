/** Shows the commits that have not landed, and their changes. */
import { spell } from "../../../advice/spell.ts";
import { commitInfo } from "../../../git/history/history.ts";
import { expandTree } from "../../../git/index/tree-leaves.ts";
import { commitMessage, readCommit } from "../../../git/objects/commit.ts";
import { withLazyFetch } from "../../../git/objects/lazy-fetch.ts";
import { pacer } from "../../../git/repository/pacer.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid, Origin } from "../../../git/types.ts";
import { headTree } from "../../../git/worktree/status.ts";
import { mergeSteps } from "../../../merge/merge-commits.ts";
import { overlay } from "../../../merge/overlay.ts";
import { inTurns } from "../../../merge/steps.ts";
import { summaryOf } from "../../integrate/provenance/commits.ts";
import { describeCommits, FOREIGN } from "../../integrate/provenance/objection.ts";
import { hasNothingNew, replay } from "../../integrate/provenance/replay.ts";
import { diffFiles, type DiffOptions } from "./diff.ts";
import { needsRebuild } from "./rebuild/rebuild.ts";
import type { DiffDocument } from "./schemas.ts";
import { openWorkingCopy } from "./state.ts";
import { fetchUpstream, surveyClone, type UpstreamOptions } from "./upstream.ts";

export interface OutgoingOptions extends DiffOptions, UpstreamOptions {
  /** Receives the commits before the first patch. */
  readonly onCommits?: ((commits: NonNullable<DiffDocument["commits"]>) => void) | undefined;
}

/**
 * Fetches the branch, and compares HEAD with the point where it left the branch. Commits that were squashed or rebased
 * count as landed. If `sync` would rebuild the clone, this shows what would be left.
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
  let base = objects.format.emptyTree;
  let own = headTree(repository);
  let unlanded: Oid[] = [];
  if (head !== null && tip !== null) {
    const found = await surveyClone(repository, origin, { ...options, branch }, head, tip);
    const all = found?.provenance.commits ?? [];
    unlanded = all.filter((commit) => !hasNothingNew(commit))
      .map(({ oid }) => oid).reverse();
    if (found === null) base = own;
    else if (needsRebuild(found.provenance)) {
      const { objects, provenance } = found;
      const replayed = await objects.withLazyFetch(() => replay(objects, provenance), signal);
      [scratch, base, own] = [replayed.objects, summaryOf(objects, tip).tree, replayed.tree];
      warnings.push(
        `${describeCommits(all, FOREIGN).join("; ")}. Run ${spell("sync")} before you submit.`,
      );
    } else {
      scratch = overlay(found.history);
      // Several merge bases are combined into one tree, as in a landing.
      const merge = () => inTurns(mergeSteps(scratch, tip, head, {}), pacer(signal));
      base = (await withLazyFetch(merge, fetch)).baseTree;
    }
  } else if (head !== null) {
    const all = new Set([head]);
    for (const oid of all) commitInfo(objects, oid).parents.forEach((parent) => all.add(parent));
    unlanded = [...all];
  }
  const commits = unlanded.map((commit) => ({
    commit,
    subject: commitMessage(readCommit(objects, commit)).split(/\r?\n/, 1)[0]!,
  }));
  options.onCommits?.(commits);
  const leavesOf = (tree: Oid) => withLazyFetch(() => expandTree(scratch, tree).leaves, fetch);
  const [before, after] = [await leavesOf(base), await leavesOf(own)];
  const files = await diffFiles(repository, { objects: scratch, before, after, fetch }, options);
  return { schema: "agentq.diff/1", head, merging: merging.length > 0, commits, files, warnings };
}
