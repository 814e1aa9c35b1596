/** Shows what `commit` would record, in the format of `git diff`. Nothing is stored, and one file at a time is in memory. */
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { readIndex } from "../../../git/index/index-file.ts";
import { expandTree, type TreeLeaf } from "../../../git/index/tree-leaves.ts";
import { changedLeaves, type LeafChange } from "../../../git/index/write-tree.ts";
import { parseCommit } from "../../../git/objects/commit.ts";
import { withLazyFetch } from "../../../git/objects/lazy-fetch.ts";
import { asBuffer } from "../../../git/objects/oid.ts";
import { isGitlinkMode } from "../../../git/objects/tree.ts";
import { pacer } from "../../../git/repository/pacer.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { ObjectReader, Oid } from "../../../git/types.ts";
import { headTree } from "../../../git/worktree/status.ts";
import { leafFiles, repositoryAttributes } from "../../../git/worktree/work-tree-settings.ts";
import { releaseBuffers } from "../../../platform/memory.ts";
import { collectChanges } from "./changes.ts";
import { type Content, countChanges, diffText, isBinary, readWhole } from "./file-diff.ts";
import { patchOf } from "./patch.ts";
import type { DiffDocument } from "./schemas.ts";
import { describeChange, openWorkingCopy } from "./state.ts";

export interface DiffOptions {
  readonly signal?: AbortSignal | undefined;
  /** Leave out likely accidents, as `submit -m` does. */
  readonly cautious?: boolean | undefined;
  /** Receives the unified diff of each changed file. It is bytes, because files need not be UTF-8. */
  readonly onPatch?: ((patch: Uint8Array) => void) | undefined;
}

interface WorkingCopyDiffOptions extends DiffOptions, Pick<Comparison, "patchesOnlyText"> {
  /** A commit or tree to compare with, in place of HEAD. */
  readonly base?: Oid | undefined;
}

function leavesOf(objects: ObjectReader, commitOrTree: Oid): readonly TreeLeaf[] {
  const { type, data } = objects.read(commitOrTree);
  const tree = type === "commit" ? parseCommit(data, commitOrTree).tree : commitOrTree;
  return expandTree(objects, tree).leaves;
}

/**
 * Compares the working copy, new files included, with HEAD or a base.
 * @throws `filter-unavailable`, `encoding-invalid`, `unsafe-path`, `object-too-large`
 */
export async function diff(
  repository: Repository,
  { base, patchesOnlyText = false, ...options }: WorkingCopyDiffOptions = {},
): Promise<DiffDocument> {
  const { objects } = repository;
  const copy = openWorkingCopy(repository);
  const index = readIndex(join(repository.gitDir, "index"), objects);
  const committed = expandTree(objects, headTree(repository), { known: index }).leaves;
  const unstored = new Map<Oid, Content>();
  const { entries: after, warnings } = collectChanges(repository, copy, {
    index,
    committed,
    cautious: options.cautious,
    onBlob: (blob) => unstored.set(blob.oid, blob),
  });
  const before = base === undefined ? committed : leavesOf(objects, base);
  return {
    schema: "agentq.diff/1",
    head: repository.head().oid,
    merging: copy.merging.length > 0,
    files: await diffFiles(
      repository,
      { objects, before, after, unstored, patchesOnlyText },
      options,
    ),
    warnings: [...copy.warnings, ...warnings],
  };
}

export interface Comparison {
  readonly objects: ObjectReader;
  readonly before: readonly TreeLeaf[];
  readonly after: readonly TreeLeaf[];
  /** The blobs that exist only as files of the work tree. */
  readonly unstored?: ReadonlyMap<Oid, Content>;
  /** Gives `onPatch` nothing for a binary file. `git apply` would reject the whole patch for it. */
  readonly patchesOnlyText?: boolean;
  /** Fetches the blobs that a partial clone lacks. */
  readonly fetch?: Parameters<typeof withLazyFetch>[1];
}

/** Compares two lists of files. */
export async function diffFiles(
  repository: Repository,
  { objects, before, after, unstored, patchesOnlyText, fetch }: Comparison,
  { signal, onPatch }: DiffOptions,
): Promise<DiffDocument["files"]> {
  function blobOf(oid: Oid): Content {
    let data: Buffer | undefined;
    return unstored?.get(oid) ??
      { size: objects.stat(oid).size, chunks: () => [data ??= asBuffer(objects.read(oid).data)] };
  }
  function contentOf(leaf: TreeLeaf | null): Content {
    if (leaf !== null && !isGitlinkMode(leaf.mode)) return blobOf(leaf.oid);
    const data = Buffer.from(leaf ? `Subproject commit ${leaf.oid}\n` : "");
    return { size: data.length, chunks: () => [data] };
  }
  const read = (oid: Oid) => ({ type: "blob" as const, data: readWhole(blobOf(oid)) });
  const attributes = repositoryAttributes(repository, leafFiles({ ...objects, read }, after));

  function compare(change: LeafChange) {
    const [old, now] = [contentOf(change.before), contentOf(change.after)];
    const binary = isBinary(old, now, attributes.of(change.path).get("diff"));
    const text = onPatch && !binary ? diffText(readWhole(old), readWhole(now)) : null;
    if (!binary || !patchesOnlyText) onPatch?.(Buffer.from(patchOf(change, text), "latin1"));
    const counts = binary ? [] : text?.changes ?? countChanges(old, now);
    return { binary, counts, bytes: old.size + now.size };
  }

  const pause = pacer(signal);
  const files: DiffDocument["files"] = [];
  for (const change of changedLeaves(before, after)) {
    const file = { ...describeChange(change), binary: false, added: 0, removed: 0 };
    for (const part of partsOf(change)) {
      const { binary, counts, bytes } = fetch
        ? await withLazyFetch(() => compare(part), fetch)
        : compare(part);
      file.binary ||= binary;
      for (const { added, removed } of counts) {
        file.added += added;
        file.removed += removed;
      }
      await pause();
      releaseBuffers(bytes);
    }
    files.push(file);
  }
  return files;
}

/** Git shows a file that became a link, or the reverse, as a deletion and an addition. */
function partsOf(change: LeafChange): LeafChange[] {
  const { path, before, after } = change;
  const changesType = before && after && (before.mode ^ after.mode) >> 12 !== 0;
  return changesType ? [{ path, before, after: null }, { path, before: null, after }] : [change];
}
