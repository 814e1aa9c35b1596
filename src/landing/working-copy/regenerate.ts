/**
 * Resolves conflicts in generated files with the `regenerate` commands of the branch's agentq.json.
 *
 *   store the files ─▶ write the branch's version ─▶ run the commands ─▶ commit those paths
 *                                     any failure ─▶ put the stored files back
 *
 * The index stays unmerged until the commit. A marker file tells the next command that this one was killed.
 */
import { join } from "node:path";
import { AgentqError, isAgentqError } from "../../errors.ts";
import { type IndexFile, readIndex } from "../../git/index/index-file.ts";
import { compareEntries, type IndexEntry } from "../../git/index/index-format.ts";
import { setRegenerating } from "../../git/merge-state/merge-state.ts";
import { replaceFiles } from "../../git/merge-state/replace-files.ts";
import { withLazyFetch } from "../../git/objects/lazy-fetch.ts";
import { listPaths } from "../../git/paths/path-quote.ts";
import type { Repository } from "../../git/repository/repository.ts";
import type { Oid, Origin } from "../../git/types.ts";
import { stageWorkTree } from "../../git/worktree/stage.ts";
import { uncommittedChanges } from "../../git/worktree/status.ts";
import { untrackedPaths } from "../../git/worktree/untracked.ts";
import { openWorkTree } from "../../git/worktree/work-tree.ts";
import { regenerationAdvice } from "../../merge/gate/report.ts";
import { pathText } from "../../merge/state.ts";
import { runCommand } from "../../platform/process/process.ts";
import { branchConfigAt } from "../checks/branch-config.ts";
import { pathMatcher } from "../checks/path-patterns.ts";
import { generatorLookup } from "../integrate/generators.ts";
import { commit } from "./commit.ts";

export interface RegenerateOptions {
  readonly signal?: AbortSignal | undefined;
  /** Receives each command before it runs. */
  readonly onNote?: ((text: string) => void) | undefined;
}

export interface Regeneration {
  /** The commit that concluded the merge. Null if the merge is still in progress. */
  readonly commit: Oid | null;
  /** The conflicted files that were regenerated. */
  readonly paths: string[];
  /** How to resolve the generated files that still have conflicts, if any. */
  readonly advice: string | null;
  readonly warnings: string[];
}

/** How much of a failed command's output the warning shows. */
const OUTPUT_CHARACTERS = 1000;

/** Concludes the merge of `tip` that is in progress, if only generated files have conflicts. */
export async function regenerate(
  repository: Repository,
  origin: Origin,
  tip: Oid,
  options: RegenerateOptions,
): Promise<Regeneration> {
  const { gitDir, objects } = repository;
  const workTree = repository.workTree!;
  const { signal } = options;
  const fetching = <T>(work: () => T | Promise<T>): Promise<T> =>
    withLazyFetch(work, (oids) => origin.fetch(oids, objects, signal ? { signal } : {}));
  const index = readIndex(join(gitDir, "index"), objects);
  const conflicted = new Set(
    index.entries.filter(({ stage }) => stage > 0).map(({ path }) => path),
  );
  const paths = [...conflicted];
  // The lander reports an invalid file. It must not stop the merge that repairs it.
  const config = await fetching(() => branchConfigAt(objects, tip)).catch((error) => {
    if (signal?.aborted || !isAgentqError(error)) throw error;
    return branchConfigAt(objects, null);
  });
  const generatorOf = generatorLookup(config);
  const unresolved = { commit: null, paths: [], advice: regenerationAdvice(paths, generatorOf) };
  if (paths.length === 0 || !paths.every(generatorOf)) return { ...unresolved, warnings: [] };

  const rules = config.regenerate.map(({ run, paths }) => ({ run, matches: pathMatcher(paths) }))
    .filter(({ matches }) => paths.some((path) => matches(path)));
  const untracked = new Set(untrackedPaths(repository, openWorkTree(workTree), index.entries));
  const selects = (path: string): boolean =>
    !untracked.has(path) && rules.some(({ matches }) => matches(path));
  const store = (): IndexFile => ({
    ...index,
    entries: objects.batch(() => stageWorkTree(repository, workTree, index, { objects, selects }))
      .entries,
  });
  const write = (current: IndexFile, wanted: readonly IndexEntry[]) =>
    fetching(() => replaceFiles(repository, workTree, { current, wanted, sparse: null }));

  let before: IndexFile | undefined;
  let made: Oid;
  try {
    before = store();
    setRegenerating(repository, tip);
    const theirs = index.entries.filter(({ stage }) => stage === 3);
    const others = before.entries.filter(({ path }) => !conflicted.has(path));
    await write(before, [...others, ...theirs].sort(compareEntries));
    for (const command of new Set(rules.map(({ run }) => run))) {
      options.onNote?.(`regenerating ${listPaths(paths)}: ${command}`);
      await runGenerator(command, workTree, config.verifyTimeout, signal);
    }
    made = (await commit(repository, { resolved: selects, noVerify: true, signal })).commit;
  } catch (error) {
    if (before) await write(store(), before.entries);
    setRegenerating(repository, null);
    if (signal?.aborted || !isAgentqError(error)) throw error;
    const warning = `could not regenerate ${listPaths(paths)}: ${error.message}`;
    return { ...unresolved, warnings: [warning] };
  }
  const others = uncommittedChanges(repository).map(({ path }) => path);
  const warnings = others.length === 0
    ? []
    : [`changes outside the "regenerate" paths were not committed: ${listPaths(others)}`];
  return { commit: made, paths: paths.map(pathText), advice: null, warnings };
}

/** @throws `conflict-unresolved`, `command-not-started` */
async function runGenerator(
  command: string,
  cwd: string,
  seconds: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { exit, killedBy, timedOut, tail } = await runCommand(command, {
    cwd,
    timeoutMs: seconds * 1000,
    ...(signal && { signal }),
  });
  if (exit === 0) return;
  const how = timedOut
    ? `took more than ${seconds} s`
    : exit === null
    ? `was killed by ${killedBy}`
    : `exited with status ${exit}`;
  const output = new TextDecoder().decode(tail).slice(-OUTPUT_CHARACTERS).trim();
  throw new AgentqError("conflict-unresolved", `\`${command}\` ${how}${output && `: ${output}`}`);
}
