/**
 * Protects what a work tree has and git does not see, before its files are replaced.
 *
 *   an ignored file that loses its rule     is noted with its content, and stays out of commits
 *   content that a clean filter hides       is copied to `agentq-saved/` in the git directory
 */
import fs from "node:fs";
import { join, posix } from "node:path";
import { orElse } from "../../errors.ts";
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
import { noteLocalData, noteUnignored } from "../worktree/unignored.ts";
import { untrackedPaths } from "../worktree/untracked.ts";
import { workTreeFiles } from "../worktree/work-tree-settings.ts";
import { openWorkTree, parentOf } from "../worktree/work-tree.ts";
import { contentOf, type FileWriter } from "./in-progress-apply.ts";
import type { FileChange } from "./in-progress-plan.ts";
import { writeObserver } from "./write-observer.ts";

/** Reads the files of the commit at which the old and the new work part, if there is one. */
export type Fork = () => readonly TreeLeaf[] | undefined;

/**
 * Call it before the first file changes, so that a kill loses nothing.
 * @param writer the writer for `tracked`, which describes the files as they are
 * @param fork as for {@link noteExposedFiles}
 * @throws `io-error`, `object-missing`
 */
export function protectLocalContent(
  repository: Repository,
  writer: FileWriter,
  tracked: readonly TreeLeaf[],
  changes: readonly FileChange[],
  fork?: Fork,
): void {
  noteExposedFiles(repository, writer.files.root, tracked, changes, fork);
  const warnings = changes.flatMap(({ before }) =>
    before ? saveFilteredFile(repository, writer, before) : []
  );
  if (warnings.length > 0) writeObserver.getStore()?.(writer.files, [], warnings);
}

/**
 * Notes the files that are ignored, and will not be after the changes.
 * @param fork shows whether a rule is removed, or only left behind with the work that has added it
 */
export function noteExposedFiles(
  repository: Repository,
  workTree: string,
  tracked: readonly TreeLeaf[],
  changes: readonly FileChange[],
  fork?: Fork,
): void {
  const changed = changes.filter(({ path }) => posix.basename(path) === ".gitignore");
  if (changed.length === 0) return;
  const current = workTreeFiles(workTree, ".gitignore");
  const files = openWorkTree(workTree);
  function untrackedWith(leafOf: (change: FileChange) => TreeLeaf | null | undefined): string[] {
    const leaves = new Map(changed.map((change) => [parentOf(change.path), leafOf(change)]));
    return untrackedPaths(repository, files, tracked, false, undefined, (directory) => {
      if (!leaves.has(directory)) return current(directory);
      const leaf = leaves.get(directory);
      return leaf && isFileMode(leaf.mode) ? repository.objects.read(leaf.oid).data : null;
    });
  }
  const visible = new Set(untrackedPaths(repository, files, tracked));
  const exposed = untrackedWith(({ after }) => after).filter((path) => !visible.has(path));
  if (exposed.length === 0) return;
  // A shallow or partial clone may lack the fork.
  const neverIgnored = new Set(orElse([], () => {
    const leaves = fork?.();
    return leaves ? untrackedWith(({ path }) => leaves.find((leaf) => leaf.path === path)) : [];
  }, "object-missing"));
  noteLocalData(repository.gitDir, exposed.filter((path) => neverIgnored.has(path)));
  noteUnignored(repository.gitDir, exposed.filter((path) => !neverIgnored.has(path)), files);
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
