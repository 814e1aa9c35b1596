/** Finds the tracked files that a run changed. Its checks then saw other content than the commit has. */
import { join } from "node:path";
import { attempt } from "../../../errors.ts";
import { readSparseIndex } from "../../../git/index/index-file.ts";
import { scanIndex } from "../../../git/index/index-scan.ts";
import { conversionFor } from "../../../git/paths/eol.ts";
import { shownPath } from "../../../git/paths/path-quote.ts";
import { openRepository } from "../../../git/repository/repository.ts";
import { compareFile } from "../../../git/worktree/file-compare.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import {
  leafFiles,
  repositoryAttributes,
  workTreeSettings,
} from "../../../git/worktree/work-tree-settings.ts";
import { pathText } from "../../../merge/state.ts";
import { abridged } from "../../../platform/format.ts";
import { CONFIG_FILE, type Regenerate } from "../../settings/branch-config.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import type { FilledCheckout } from "./checkout-state.ts";

const MAX_NAMED = 8;

export interface FileChange {
  readonly path: string;
  readonly how?: "added" | "deleted" | "unreadable";
  readonly hasFilter?: boolean;
}

/**
 * Compares the files with the lander's own index and settings, which a check's git commands do not touch.
 * @throws `io-error`, `object-missing`
 */
export function compareTracked(
  { path, gitDir, tree }: FilledCheckout,
  selects: (path: string) => boolean = () => true,
): FileChange[] {
  const [files, indexPath] = [openWorkTree(path), join(gitDir, "index")];
  const touched = scanIndex(indexPath, tree, files)?.entries;
  if (touched?.length === 0) return [];
  const repository = openRepository(gitDir);
  try {
    const { objects, config } = repository;
    const { entries, timestamp } = readSparseIndex(indexPath, objects.format);
    const attributes = repositoryAttributes(repository, leafFiles(objects, entries));
    const settings = workTreeSettings(config);
    const comparison = { files, objects, attributes, timestamp, settings };
    return (touched ?? entries).filter((entry) => !entry.skipWorktree && selects(entry.path))
      .flatMap((entry): FileChange[] => {
        const state = attempt(() => compareFile(comparison, entry).state) ?? "unreadable";
        if (state === "same") return [];
        return [{
          path: entry.path,
          ...((state === "deleted" || state === "unreadable") && { how: state }),
          hasFilter: conversionFor(attributes.of(entry.path), settings.eol).filter !== null,
        }];
      });
  } finally {
    repository.close();
  }
}

/** Files with a filter do not count, because `git lfs pull` replaces them. Nor do unreadable ones. */
export function changedFiles(checkout: FilledCheckout): string[] {
  const changes = attempt(() => compareTracked(checkout)) ?? [];
  return changes.filter(({ how, hasFilter }) => !hasFilter && how !== "unreadable")
    .map(({ path }) => path);
}

export function nameFiles(files: readonly FileChange[]): string {
  const names = files.toSorted((a, b) => a.path < b.path ? -1 : 1)
    .map(({ path, how }) => shownPath(pathText(path)) + (how ? ` (${how})` : ""));
  return abridged(names, MAX_NAMED);
}

const describeChanges = (paths: readonly string[]): string =>
  `the checks changed tracked files, and such changes do not land: ${
    nameFiles(paths.map((path) => ({ path })))
  }`;

const generatorsOf = (paths: readonly string[], all: readonly Regenerate[]): Regenerate[] =>
  all.filter((entry) => {
    const matches = pathMatcher(entry.paths);
    return paths.some((path) => matches(path));
  });

/** For the agent whose task has passed. */
export const warningOfPass = (paths: readonly string[]): string =>
  `${describeChanges(paths)}. This task needs no action. To keep generated files current, ` +
  `the project's owner can set "compare": true for them in "regenerate" in ${CONFIG_FILE}.`;

/** For the agent whose task has failed, perhaps because a check compares these files itself. */
export function warningOfFailure(
  paths: readonly string[],
  regenerate: readonly Regenerate[] = [],
): string {
  const commands = new Set(generatorsOf(paths, regenerate).map(({ run }) => `\`${run}\``));
  if (commands.size === 0) return describeChanges(paths);
  return `${describeChanges(paths)}. If the check failed for that reason, run ${
    [...commands].join(" and ")
  }, and submit the result.`;
}

/** For the person who is writing the settings. */
export function warningOfTrial(
  paths: readonly string[],
  regenerate: readonly Regenerate[],
): string {
  const patterns = paths.toSorted().slice(0, MAX_NAMED).map((path) =>
    JSON.stringify(`/${pathText(path).replace(/[\\*?[{]/g, "\\$&")}`)
  );
  const isListed = paths.every((path) => generatorsOf([path], regenerate).length > 0);
  const addition = isListed
    ? '"compare": true to their entry of'
    : `{"paths": [${patterns.join(", ")}], "run": "COMMAND", "compare": true} to`;
  return `${describeChanges(paths)}. Every landing will warn of that. ` +
    `If they are generated and must stay current, regenerate them, and add ${addition} "regenerate" in ${CONFIG_FILE}. ` +
    "Otherwise stop tracking them, or change the check that writes them.";
}
