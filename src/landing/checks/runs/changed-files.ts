/** Finds the tracked files that a run changed. Its checks then saw other content than the commit has. */
import { join } from "node:path";
import { readSparseIndex } from "../../../git/index/index-file.ts";
import { scanIndex } from "../../../git/index/index-scan.ts";
import { conversionFor } from "../../../git/paths/eol.ts";
import { shownPath } from "../../../git/paths/path-quote.ts";
import { openRepository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { compareFile } from "../../../git/worktree/file-compare.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import {
  leafFiles,
  repositoryAttributes,
  workTreeSettings,
} from "../../../git/worktree/work-tree-settings.ts";
import { pathText } from "../../../merge/state.ts";
import type { Checkout } from "./checkout-state.ts";
import { quietly } from "./locks.ts";

const MAX_NAMED = 8;

/**
 * Compares the files with the lander's own index and settings, which a check's git commands do not touch.
 * Files with a filter do not count, because `git lfs pull` is meant to replace them. Nor do unreadable ones.
 */
export function changedFiles({ path, gitDir, tree }: Checkout & { readonly tree: Oid }): string[] {
  const changed: string[] = [];
  quietly(() => {
    const [files, indexPath] = [openWorkTree(path), join(gitDir, "index")];
    const touched = scanIndex(indexPath, tree, files)?.entries;
    if (touched?.length === 0) return;
    const repository = openRepository(gitDir);
    try {
      const { objects, config } = repository;
      const { entries, timestamp } = readSparseIndex(indexPath, objects.format);
      const attributes = repositoryAttributes(repository, leafFiles(objects, entries));
      const comparison = {
        files,
        objects,
        attributes,
        timestamp,
        settings: workTreeSettings(config),
      };
      for (const entry of (touched ?? entries).filter(({ skipWorktree }) => !skipWorktree)) {
        quietly(() => {
          const hasFilter = () =>
            conversionFor(attributes.of(entry.path), comparison.settings.eol).filter !== null;
          if (compareFile(comparison, entry).state !== "same" && !hasFilter()) {
            changed.push(entry.path);
          }
        });
      }
    } finally {
      repository.close();
    }
  });
  return changed;
}

export function changedFilesWarning(paths: ReadonlySet<string>): string | undefined {
  if (paths.size === 0) return undefined;
  const names = [...paths].sort().slice(0, MAX_NAMED).map((path) => shownPath(pathText(path)));
  const more = paths.size > names.length ? ` and ${paths.size - names.length} more` : "";
  return `the checks changed tracked files, and such changes do not land: ${
    names.join(", ")
  }${more}`;
}
