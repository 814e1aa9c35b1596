/** Concludes a merge whose conflicts in generated files are resolved by the `regenerate` commands of agentq.json. */
import { join } from "node:path";
import { isAgentqError } from "../../../errors.ts";
import { isAncestor, mergeBases } from "../../../git/history/history.ts";
import { readIndex } from "../../../git/index/index-file.ts";
import { expandTree } from "../../../git/index/tree-leaves.ts";
import { isRegenerating, readMergeHeads } from "../../../git/merge-state/merge-state.ts";
import { withLazyFetch } from "../../../git/objects/lazy-fetch.ts";
import { asBuffer } from "../../../git/objects/oid.ts";
import { isFileMode } from "../../../git/objects/tree.ts";
import { listPaths } from "../../../git/paths/path-quote.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid, Origin } from "../../../git/types.ts";
import { stageWorkTree } from "../../../git/worktree/stage.ts";
import { uncommittedChanges } from "../../../git/worktree/status.ts";
import { regenerationAdvice } from "../../../merge/gate/report.ts";
import { pathText } from "../../../merge/state.ts";
import { branchConfigAt } from "../../settings/branch-config.ts";
import { generatorLookup } from "../../integrate/generators.ts";
import { commit, type CommitOptions, seenBranchTip } from "./commit.ts";
import { conflictsOf } from "./generated-conflicts.ts";
import {
  type GeneratorJob,
  type RegenerateOptions,
  withRegeneratedFiles,
} from "./generated-files.ts";
import { refuseConflictMarkers } from "./markers.ts";
import { isRebuilding } from "./rebuild/conflict.ts";
import type { CommitDocument } from "./schemas.ts";
import { openWorkingCopy, refuseGitOperation, refuseReadOnly } from "./state.ts";

export type { RegenerateOptions };

export interface Regeneration {
  /** The commit that concluded the merge. Null if the merge is still in progress. */
  readonly commit: Oid | null;
  /** The conflicted files that were regenerated. */
  readonly paths: string[];
  /** How to resolve the generated files that still have conflicts, if any. */
  readonly advice: string | null;
  readonly warnings: string[];
}

/** Concludes the merge of `tip` that is in progress, if only generated files have conflicts. */
export async function regenerate(
  repository: Repository,
  origin: Origin,
  tip: Oid,
  options: RegenerateOptions,
): Promise<Regeneration> {
  const { signal } = options;
  const [merging = tip] = readMergeHeads(repository.gitDir);
  const job = await openJob(repository, () => origin, { tip: merging, settings: tip }, options);
  const paths = job.conflicts.map(({ path }) => path);
  const generatorOf = generatorLookup(job.config);
  const unresolved = { commit: null, paths: [], advice: regenerationAdvice(paths, generatorOf) };
  if (paths.length === 0 || !paths.every(generatorOf)) return { ...unresolved, warnings: [] };
  try {
    return await withRegeneratedFiles(job, async ({ selects, warnings }) => {
      const made = await commit(repository, { resolved: selects, noVerify: true, signal });
      return {
        commit: made.commit,
        paths: paths.map(pathText),
        advice: null,
        warnings: [...warnings, ...uncommittedWarnings(repository)],
      };
    });
  } catch (error) {
    if (signal?.aborted || !isAgentqError(error)) throw error;
    const warning = error.details?.command
      ? `${error.message}\n${error.hint}`
      : `could not regenerate ${listPaths(paths)}: ${error.message}`;
    return { ...unresolved, warnings: [warning] };
  }
}

function uncommittedWarnings(repository: Repository): string[] {
  const paths = uncommittedChanges(repository).map(({ path }) => path);
  if (paths.length === 0) return [];
  return [`changes outside the "regenerate" paths were not committed: ${listPaths(paths)}`];
}

/**
 * Commits like {@link commit}. During a merge, it first regenerates the generated files that nobody has resolved.
 * @param origin supplies the blobs that a partial clone lacks
 * @throws `conflict-unresolved` if a generator fails or undoes an edit, and the errors of {@link commit}
 */
export async function regenerateAndCommit(
  repository: Repository,
  origin: () => Origin | Promise<Origin>,
  options: CommitOptions & RegenerateOptions,
): Promise<CommitDocument> {
  const { merging: [tip], warnings: recovered } = openWorkingCopy(repository);
  const head = repository.head().oid;
  async function conclude(warnings: readonly string[] = []): Promise<CommitDocument> {
    const made = await commit(repository, options);
    return { ...made, warnings: [...recovered, ...warnings, ...made.warnings] };
  }
  if (tip === undefined || head === null || options.amend || options.paths?.length) {
    return await conclude();
  }
  refuseGitOperation(repository);
  refuseReadOnly(repository);
  const settings = settingsOfMerge(repository, tip, options);
  const job = await openJob(repository, origin, { tip, settings }, options);
  const conflicts = await job.fetching(() => awaitingGenerator(job, head));
  if (conflicts.length === 0) return await conclude();
  return await withRegeneratedFiles(
    { ...job, conflicts, commitsAll: true },
    ({ warnings }) => conclude(warnings),
  );
}

/** The commit of the branch that the merge brings, or else HEAD. Anyone may have written the rest, whose commands must not run here. */
function settingsOfMerge(repository: Repository, tip: Oid, options: CommitOptions): Oid {
  if (isRebuilding(repository, tip)) return tip;
  const { objects } = repository;
  const [head, seen] = [repository.head().oid!, seenBranchTip(repository, options)];
  const brought = seen && mergeBases(objects, seen, tip)[0];
  return brought && !isAncestor(objects, brought, head) ? brought : head;
}

/** How to resolve the generated files among the conflicts of the merge in progress. Null if there are none. */
export async function adviceOnGenerated(
  repository: Repository,
  origin: () => Promise<Origin>,
  options: CommitOptions,
): Promise<string | null> {
  const [tip] = readMergeHeads(repository.gitDir);
  if (tip === undefined) return null;
  const settings = settingsOfMerge(repository, tip, options);
  const { conflicts, config } = await openJob(repository, origin, { tip, settings }, options);
  return regenerationAdvice(conflicts.map(({ path }) => path), generatorLookup(config));
}

/**
 * The generated files that still have markers, or are as the merge left them.
 * @throws `conflict-markers` if other files have markers, because a generator may read those
 */
function awaitingGenerator(job: GeneratorJob, head: Oid): GeneratorJob["conflicts"] {
  const { repository, index, conflicts, config, tip, wasInterrupted } = job;
  const { objects, refs } = repository;
  const isGenerated = generatorLookup(config);
  if (!conflicts.some(({ path }) => isGenerated(path))) return [];
  const conflicted = new Set(conflicts.map(({ path }) => path));
  const staging = { objects, selects: (path: string) => conflicted.has(path) };
  const { entries } = objects.batch(() =>
    stageWorkTree(repository, repository.workTree!, index, staging)
  );
  refuseConflictMarkers(repository, [head, tip], entries.filter(({ path }) => !isGenerated(path)));

  const autoMerge = refs.get("AUTO_MERGE");
  const asLeft = autoMerge !== null && objects.has(autoMerge)
    ? expandTree(objects, autoMerge).leaves
    : [];
  return conflicts.filter(({ path }) => {
    if (!isGenerated(path)) return false;
    const [file, left] = [entries, asLeft].map((list) => list.find((one) => one.path === path));
    if (wasInterrupted) return true;
    if (file === undefined || !isFileMode(file.mode)) return false;
    const text = asBuffer(objects.read(file.oid).data).toString("latin1");
    return file.oid === left?.oid || /^<{7,} /m.test(text);
  });
}

/** Reads the merge in progress, and the agentq.json of the commit `settings`. */
async function openJob(
  repository: Repository,
  origin: () => Origin | Promise<Origin>,
  { tip, settings }: Record<"tip" | "settings", Oid>,
  options: RegenerateOptions,
): Promise<GeneratorJob> {
  const { gitDir, objects } = repository;
  const { signal } = options;
  const fetch = async (oids: readonly Oid[]) =>
    await (await origin()).fetch(oids, objects, signal ? { signal } : {});
  const fetching = <T>(work: () => T | Promise<T>): Promise<T> => withLazyFetch(work, fetch);
  const index = readIndex(join(gitDir, "index"), objects);
  // The lander reports an invalid file. It must not stop the merge that repairs it.
  const config = await fetching(() => branchConfigAt(objects, settings)).catch((error) => {
    if (signal?.aborted || !isAgentqError(error)) throw error;
    return branchConfigAt(objects, null);
  });
  const conflicts = conflictsOf(index.entries, repository.head().oid === tip);
  const wasInterrupted = isRegenerating(repository, tip);
  return {
    ...options,
    repository,
    origin,
    tip,
    config,
    index,
    conflicts,
    wasInterrupted,
    fetching,
  };
}
