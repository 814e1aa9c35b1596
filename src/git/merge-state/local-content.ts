/**
 * Protects what a work tree has and git does not see, before its files are replaced.
 *
 *   an ignored file that loses its rule     is noted with its content, and stays out of commits
 *   content that a clean filter hides       is copied to `agentq-saved/` in the git directory
 */
import fs from "node:fs";
import { join, posix } from "node:path";
import { replaceFileDurable, writingTo } from "../../platform/fs/durable.ts";
import { hash } from "../../platform/hash.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import { lfsPointer } from "../objects/lfs-pointer.ts";
import { hasId } from "../objects/oid.ts";
import { isFileMode } from "../objects/tree.ts";
import { conversionFor } from "../paths/eol.ts";
import { quotePath } from "../paths/path-quote.ts";
import { pathFromBytes } from "../paths/quote.ts";
import type { Repository } from "../repository/repository.ts";
import { noteUnignored } from "../worktree/unignored.ts";
import { untrackedPaths } from "../worktree/untracked.ts";
import { workTreeFiles } from "../worktree/work-tree-settings.ts";
import { openWorkTree, parentOf } from "../worktree/work-tree.ts";
import { contentOf, type FileWriter } from "./in-progress-apply.ts";
import type { FileChange } from "./in-progress-plan.ts";
import { writeObserver } from "./write-observer.ts";

/**
 * Call it before the first file changes, so that a kill loses nothing.
 * @param writer the writer for `tracked`, which describes the files as they are
 * @throws `io-error`, `object-missing`
 */
export function protectLocalContent(
  repository: Repository,
  writer: FileWriter,
  tracked: readonly TreeLeaf[],
  changes: readonly FileChange[],
): void {
  noteExposedFiles(repository, writer.files.root, tracked, changes);
  const warnings = changes.flatMap(({ before }) =>
    before ? saveFilteredFile(repository, writer, before) : []
  );
  if (warnings.length > 0) writeObserver.getStore()?.(writer.files, [], warnings);
}

/** Notes the files that are ignored, and will not be after the changes. */
export function noteExposedFiles(
  repository: Repository,
  workTree: string,
  tracked: readonly TreeLeaf[],
  changes: readonly FileChange[],
): void {
  const changed = new Map(
    changes.filter(({ path }) => posix.basename(path) === ".gitignore")
      .map(({ path, after }) => [parentOf(path), after]),
  );
  if (changed.size === 0) return;
  const current = workTreeFiles(workTree, ".gitignore");
  function future(directory: string): Uint8Array | null {
    const leaf = changed.get(directory);
    if (leaf === undefined) return current(directory);
    return leaf && isFileMode(leaf.mode) ? repository.objects.read(leaf.oid).data : null;
  }
  const files = openWorkTree(workTree);
  const visible = new Set(untrackedPaths(repository, files, tracked));
  const later = untrackedPaths(repository, files, tracked, false, undefined, future);
  noteUnignored(repository.gitDir, later.filter((path) => !visible.has(path)), files);
}

/** Copies a filtered file that a checkout of its blob would not restore. Returns the warning. */
function saveFilteredFile({ commonDir }: Repository, writer: FileWriter, leaf: TreeLeaf): string[] {
  const { files, objects, attributes, settings } = writer;
  const { path, mode, oid } = leaf;
  if (!isFileMode(mode)) return [];
  const { filter } = conversionFor(attributes.of(path), settings.eol);
  // Git LFS stores all of a file, and its smudge filter may have to download it.
  if (filter === null || !files.glance(path)?.isFile() || lfsPointer(objects, oid)) return [];
  const content = files.readFile(path);
  if (hasId("blob", content, oid) || contentOf(writer, leaf)?.equals(content)) return [];
  const folder = join(commonDir, "agentq-saved", hash("sha256", content).slice(0, 12));
  const copy = join(folder, pathFromBytes(posix.basename(path)));
  writingTo(copy, () => fs.mkdirSync(folder, { recursive: true }));
  replaceFileDurable(copy, content, { mode: 0o600 });
  return [
    `${quotePath(path)} had content that the filter "${quotePath(filter)}" keeps out of commits. ` +
    `The file as it was is saved as ${copy}`,
  ];
}
