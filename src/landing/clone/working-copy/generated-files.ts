/**
 * Replaces the generated files that have conflicts with the output of their generators.
 *
 *   store the files ─▶ write a starting point ─▶ run the commands ─▶ did the edits survive? ── yes ──▶ commit
 *                                ▲                                          │ no
 *                                └────────────── the next one ──────────────┘
 *
 * After the last starting point, or any other failure, the stored files are put back. The index stays unmerged until
 * the commit. A marker file tells the next command that this one was killed.
 */
import { join } from "node:path";
import { spell } from "../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { type IndexFile, readIndex } from "../../../git/index/index-file.ts";
import { compareEntries, type IndexEntry } from "../../../git/index/index-format.ts";
import { expandTree } from "../../../git/index/tree-leaves.ts";
import { writeTree } from "../../../git/index/write-tree.ts";
import { setRegenerating } from "../../../git/merge-state/merge-state.ts";
import { replaceFiles } from "../../../git/merge-state/replace-files.ts";
import { listPaths, shownPath } from "../../../git/paths/path-quote.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid, Origin } from "../../../git/types.ts";
import { stageWorkTree } from "../../../git/worktree/stage.ts";
import { untrackedPaths } from "../../../git/worktree/untracked.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import { dropFlag, dropMatcher } from "../../../merge/gate/drops.ts";
import { printable } from "../../../merge/gate/report.ts";
import type { LostEdit } from "../../../merge/lost-edits.ts";
import { pathText } from "../../../merge/state.ts";
import { runCommand } from "../../../platform/process/process.ts";
import type { BranchConfig } from "../../settings/branch-config.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import {
  editsLostBy,
  type GeneratedConflict,
  isText,
  type Side,
  STARTING_POINTS,
  startingFile,
} from "./generated-conflicts.ts";

export interface RegenerateOptions {
  readonly signal?: AbortSignal | undefined;
  /** Receives each command before it runs. */
  readonly onNote?: ((text: string) => void) | undefined;
  /** The time for all commands together. Each one also has the branch's `verifyTimeout`. */
  readonly timeoutMs?: number | undefined;
  /** Paths in which the ticket's own edits may be lost. */
  readonly drops?: readonly string[] | undefined;
}

/** A merge in progress. */
export interface GeneratorJob extends RegenerateOptions {
  readonly repository: Repository;
  readonly tip: Oid;
  readonly config: BranchConfig;
  readonly index: IndexFile;
  /** The files to regenerate. */
  readonly conflicts: readonly GeneratedConflict[];
  /** An earlier call was killed, so the files only look resolved. */
  readonly wasInterrupted: boolean;
  readonly origin: () => Origin | Promise<Origin>;
  /** The commit will include the untracked files, so the commands may see them. */
  readonly commitsAll?: boolean;
  /** Repeats `work` after fetching the objects that it lacked. */
  readonly fetching: <T>(work: () => T | Promise<T>) => Promise<T>;
}

export interface Regenerated {
  /** Whether a path belongs to one of the generators that ran. */
  readonly selects: (path: string) => boolean;
  readonly warnings: readonly string[];
}

interface Loss {
  readonly path: string;
  readonly side: Side;
  readonly edit: LostEdit;
}

/** How much of a failed command's output, and how many lost lines, an error shows. */
const OUTPUT_CHARACTERS = 1000;
const SHOWN_LINES = 12;

/**
 * Regenerates the files and calls `conclude`, which commits them.
 * @throws `conflict-unresolved` if a command fails or undoes an edit; `command-not-started`
 */
export async function withRegeneratedFiles<T>(
  job: GeneratorJob,
  conclude: (regenerated: Regenerated) => Promise<T>,
): Promise<T> {
  const { repository, tip, conflicts, fetching } = job;
  const files = openGeneratedFiles(job);
  const before = files.store();
  try {
    setRegenerating(repository, tip);
    if (job.commitsAll || !files.hasUntracked) {
      await regenerateWithoutLoss(job, files, before.entries);
    } else await files.write(await regenerateElsewhere(job, before.entries));
    setRegenerating(repository, null);
    const binary = await fetching(() =>
      conflicts.filter((one) => !isText(repository.objects, one))
    );
    const warnings = binary.map(({ path }) =>
      `${shownPath(path)} is not text, so check that regenerating it has kept your changes`
    );
    return await conclude({ selects: files.selects, warnings });
  } catch (error) {
    await files.write(before.entries);
    setRegenerating(repository, job.wasInterrupted ? tip : null);
    throw error;
  }
}

/** Runs the commands in a temporary checkout, where they cannot see untracked files. Returns its files. */
async function regenerateElsewhere(
  job: GeneratorJob,
  before: readonly IndexEntry[],
): Promise<readonly IndexEntry[]> {
  const { linkInstalled, withScratchWorktree } = await import("./scratch-worktree.ts");
  const { repository: clone, signal } = job;
  const { objects } = clone;
  const tree = objects.batch(() =>
    writeTree(objects, before, expandTree(objects, objects.format.emptyTree))
  )
    .oid!;
  const checkout = { commit: clone.head().oid!, tree, signal };
  return await withScratchWorktree(clone, await job.origin(), checkout, async (repository) => {
    linkInstalled(clone, repository);
    const index = readIndex(join(repository.gitDir, "index"), repository.objects);
    const moved = { ...job, repository, index };
    const files = openGeneratedFiles(moved);
    await regenerateWithoutLoss(moved, files, index.entries);
    return files.store().entries;
  });
}

interface GeneratedFiles {
  readonly hasUntracked: boolean;
  readonly commands: readonly string[];
  readonly selects: (path: string) => boolean;
  /** Stores the generators' files and the conflicted ones as they are now. The result has no unmerged entries. */
  store(): IndexFile;
  write(wanted: readonly IndexEntry[]): Promise<unknown>;
}

function openGeneratedFiles(
  { repository, config, index, conflicts, fetching }: GeneratorJob,
): GeneratedFiles {
  const { objects } = repository;
  const workTree = repository.workTree!;
  const rules = config.regenerate.map(({ run, paths }) => ({ run, matches: pathMatcher(paths) }))
    .filter(({ matches }) => conflicts.some(({ path }) => matches(path)));
  const untracked = new Set(untrackedPaths(repository, openWorkTree(workTree), index.entries));
  const unmerged = new Set(index.entries.filter(({ stage }) => stage > 0).map(({ path }) => path));
  const selects = (path: string): boolean =>
    !untracked.has(path) && rules.some(({ matches }) => matches(path));
  const staging = { objects, selects: (path: string) => unmerged.has(path) || selects(path) };
  const store = (): IndexFile => ({
    ...index,
    entries: objects.batch(() => stageWorkTree(repository, workTree, index, staging)).entries,
  });
  return {
    hasUntracked: untracked.size > 0,
    commands: [...new Set(rules.map(({ run }) => run))],
    selects,
    store,
    write: (wanted) =>
      fetching(() =>
        replaceFiles(repository, workTree, { current: store(), wanted, sparse: null })
      ),
  };
}

/** Tries the starting points in turn. A loss of the ticket's edits is reported rather than a command's failure. */
async function regenerateWithoutLoss(
  job: GeneratorJob,
  files: GeneratedFiles,
  before: readonly IndexEntry[],
): Promise<void> {
  const { repository: { objects }, conflicts, fetching } = job;
  const paths = conflicts.map(({ path }) => path);
  const others = before.filter(({ path }) => !paths.includes(path));
  const isDropped = dropMatcher(job.drops ?? []);
  const deadline = performance.now() + (job.timeoutMs ?? Infinity);
  /** What the commands made of each starting point. Two starting points are often the same. */
  const outputs = new Map<string, readonly IndexEntry[] | AgentqError>();
  let [losses, failure]: [Loss[], AgentqError | null] = [[], null];

  for (const point of STARTING_POINTS) {
    const inputs = await fetching(() => conflicts.map((one) => startingFile(objects, one, point)));
    const key = inputs.map((entry) => entry?.oid).join();
    if (!outputs.has(key)) {
      await files.write(
        [...others, ...inputs.filter((one) => one !== undefined)].sort(compareEntries),
      );
      outputs.set(key, await runCommands(job, files.commands, deadline) ?? files.store().entries);
    }
    const output = outputs.get(key)!;
    if (isAgentqError(output)) {
      failure = output;
      continue;
    }
    // Whatever a generator changes in the branch's own file follows from the ticket.
    const sides: Side[] = point.isMerged ? ["ticket", "branch"] : ["ticket"];
    const lost = conflicts.flatMap((conflict, i) => {
      const { path } = conflict;
      const run = { input: inputs[i], output: output.find((entry) => entry.path === path) };
      return sides.filter((side) => side === "branch" || !isDropped(path)).flatMap((side) =>
        editsLostBy(objects, conflict, side, run).map((edit) => ({ path, side, edit }))
      );
    });
    if (lost.length === 0) return void await files.write(output);
    const own = lost.filter(({ side }) => side === "ticket");
    if (losses.length === 0) losses = own;
  }
  throw losses.length > 0 ? lossError(losses) : failure;
}

/** Returns the error of a command that failed. @throws `conflict-unresolved` if one takes too long */
async function runCommands(
  { repository, config, conflicts, signal, onNote }: GeneratorJob,
  commands: readonly string[],
  deadline: number,
): Promise<AgentqError | null> {
  const paths = conflicts.map(({ path }) => path);
  for (const command of commands) {
    onNote?.(`regenerating ${listPaths(paths)}: ${command}`);
    const timeoutMs = Math.max(
      1,
      Math.min(config.verifyTimeout * 1000, deadline - performance.now()),
    );
    const { exit, killedBy, timedOut, tail } = await runCommand(command, {
      cwd: repository.workTree!,
      timeoutMs,
      ...(signal && { signal }),
    });
    if (exit === 0) continue;
    const how = timedOut
      ? `took more than ${Math.round(timeoutMs / 100) / 10} s`
      : exit === null
      ? `was killed by ${killedBy}`
      : `exited with status ${exit}`;
    const output = new TextDecoder().decode(tail).slice(-OUTPUT_CHARACTERS).trim();
    const message = `\`${command}\` ${how}${output && `: ${output}`}`;
    const error = new AgentqError("conflict-unresolved", message, {
      hint: `Fix the cause, or put the right version of each file in place. Then run ${
        spell("commit")
      }.`,
      details: { paths: paths.map(pathText) },
    });
    if (timedOut) throw error;
    return error;
  }
  return null;
}

function lossError(losses: readonly Loss[]): AgentqError {
  const paths = [...new Set(losses.map(({ path }) => path))];
  const lines = losses.flatMap(({ edit: { restored, missing } }) => [
    ...missing.map((line) => `  missing:  ${printable(line.trim())}`),
    ...restored.map((line) => `  restored: ${printable(line.trim())}`),
  ]);
  const more = lines.length > SHOWN_LINES ? [`  and ${lines.length - SHOWN_LINES} more lines`] : [];
  const command = `${spell("commit")} ${paths.map(dropFlag).join(" ")}`;
  const title = `regenerating ${listPaths(paths)} would undo a change that you made there:`;
  return new AgentqError(
    "conflict-unresolved",
    [title, ...lines.slice(0, SHOWN_LINES), ...more].join("\n"),
    {
      hint: `To conclude the merge without that change, run ${command}. ` +
        "If you still need the change, make it again before you submit.",
      details: { paths: paths.map(pathText), command },
    },
  );
}
