/**
 * Makes a work tree that agentq owns match a tree exactly, rewriting only the files that differ.
 *
 *   lock the index ─▶ expand the tree, refuse it if a path is unsafe   (nothing written yet)
 *     ─▶ compare: tree against index, index against the files' stats
 *     ─▶ remove what left the tree, and untracked debris
 *     ─▶ write what is new, changed or damaged ─▶ rename the new index into place
 *
 * The old index stays in place until the last step. Files that an interrupted run wrote no longer match its
 * stat data, so the next run compares them (checkout-resume.ts). checkout-journal.ts records the files that were
 * added. Files are not synced one by one. After a power cut the whole work tree is read again (`distrust`),
 * which is cheaper than twenty thousand fsyncs in every checkout.
 */
import { join } from "node:path";
import { AgentqError, isAgentqError } from "../../errors.ts";
import { collectGarbage } from "../../platform/memory.ts";
import type { AttributeLookup } from "../paths/attributes.ts";
import { type KeepRule, removeDebris } from "./clean.ts";
import { convertedAlike, unfilteredPaths } from "./checkout-attributes.ts";
import {
  lastModified,
  refuseMounts,
  restoreDirectories,
  secondAfter,
  strictSettings,
} from "./checkout-ground.ts";
import { noteAdded, readAdded } from "./checkout-journal.ts";
import { type CheckoutPlan, newEntry, planCheckout, replanMissing } from "./checkout-plan.ts";
import { beginWriting, endWriting, keepWritten } from "./checkout-resume.ts";
import { ENOUGH_TO_SHARE, openForOnePass, startHelper } from "./checkout-share.ts";
import { isPlain, makeRoom, writeLeaf, writePlain } from "./checkout-write.ts";
import { type IndexFile, lockIndex, readIndex } from "../index/index-file.ts";
import type { IndexEntry } from "../index/index-format.ts";
import { refuseMissing } from "../objects/missing-blobs.ts";
import { pacer } from "../repository/pacer.ts";
import { refuseUnsafeName } from "../paths/path-safety.ts";
import type { Repository } from "../repository/repository.ts";
import { sparseMatcher } from "../paths/sparse.ts";
import { expandTree, type TreeLeaf } from "../index/tree-leaves.ts";
import type { ObjectReader, Oid } from "../types.ts";
import { foldingOf, refuseCollisions } from "../worktree/spelling.ts";
import { openWorkTree, parentOf, type WorkTree } from "../worktree/work-tree.ts";
import {
  leafFiles,
  repositoryAttributes,
  repositoryIgnores,
  type WorkTreeSettings,
  workTreeSettings,
} from "../worktree/work-tree-settings.ts";

export interface CheckoutOptions {
  /** Ignores stat data and reads every file. Use it when a power cut may have damaged the work tree. */
  distrust?: boolean;
  /** Whether the file system is case-insensitive. Detected by default. */
  ignoreCase?: boolean;
  /** If ignored files are kept, waits so that each new file's mtime is in a later second than the old file's. */
  forCaches?: boolean;
  /** Which untracked paths stay. Default: the ignored ones. */
  keeps?: KeepRule | undefined;
  /** Runs `work`, and fetches what it finds missing. A first checkout then need not fail and start again for its blobs. */
  withLazyFetch?: (work: () => void) => Promise<void>;
  /** Called before a checkout that takes a while, with the number of files that are left to write. */
  onManyFiles?: ((count: number) => void) | undefined;
  /** Starts no second thread. A large checkout then takes longer, and needs less CPU time. */
  oneThread?: boolean | undefined;
  /** Aborting stops between two files; the next checkout goes on from there. */
  signal?: AbortSignal;
}

export interface CheckoutResult {
  /** Files and links written. */
  readonly written: number;
  /** Tracked paths removed. */
  readonly removed: number;
  /** Files that were already correct. */
  readonly kept: number;
  /** Untracked paths that were removed. */
  readonly debris: readonly string[];
  /** Paths with a `filter=` whose smudge command was not run. They contain the unfiltered blob. */
  readonly unfiltered: readonly string[];
  /** Submodules: empty directories. */
  readonly submodules: readonly string[];
  /** The number of paths that were left out because they are outside the sparse checkout. */
  readonly outsideSparse: number;
}

/**
 * Checks out `tree` into the work tree of `repository`, which must be one that nobody works in:
 * uncommitted changes and untracked files are removed.
 *
 * @throws `unsafe-path` before anything is written; `object-missing` (details.oids lists every blob
 *   that is needed), also before; `index-locked`, `path-not-representable`, `io-error`
 */
export async function checkoutTree(
  repository: Repository,
  tree: Oid,
  options: CheckoutOptions = {},
): Promise<CheckoutResult> {
  const root = repository.workTree;
  if (root === null) {
    throw new AgentqError("not-a-repository", `${repository.gitDir} has no work tree.`);
  }
  const { objects } = repository;
  const indexPath = join(repository.gitDir, "index");
  const pause = pacer(options.signal);
  const lock = lockIndex(indexPath, null, objects.format);
  try {
    const old = options.distrust
      ? { ...readOrEmpty(indexPath, objects), timestamp: null }
      : readOrEmpty(indexPath, objects);
    const settings = strictSettings(root, workTreeSettings(repository.config));
    const folding = foldingOf(root, repository.config, options.ignoreCase);
    const { leaves, cacheTree } = expandTree(objects, tree, {
      known: old,
      check: refuseUnsafeName,
    });
    if (folding) refuseCollisions(folding, leaves);
    const belongs = sparseMatcher(repository);
    const fetchAll = old.entries.length === 0 && belongs === null && options.withLazyFetch;
    if (fetchAll) await fetchAll(() => refuseMissing(repository, leaves, objects));

    const attributes = repositoryAttributes(repository, leafFiles(objects, leaves));
    const files = openWorkTree(root);
    refuseMounts(files, leaves, old.entries);
    restoreDirectories(files, leaves);
    const context = {
      files,
      objects,
      settings,
      attributes,
      timestamp: old.timestamp,
      exact: true,
      asNew: true,
    };
    const plan = await planCheckout(
      context,
      old.entries,
      leaves,
      belongs,
      convertedAlike(repository, settings, attributes, old.entries, leaves),
      pause,
    );
    if (!fetchAll) refuseMissing(repository, plan.writes.map((at) => leaves[at]!), objects);
    await keepWritten(repository.gitDir, context, leaves, plan, pause);

    let removed = 0;
    const clean = cleanPlan(repository, files, leaves, plan, folding?.ignoresCase ?? false);
    const strays = readAdded(repository.gitDir).filter((path) => !clean.wanted.has(path));
    const gone = [...plan.removals, ...strays];
    // Without an index, a build cache cannot be distinguished from another commit's file.
    const keepsIgnored = old.entries.length > 0;
    const replaced = options.forCaches && keepsIgnored
      ? lastModified(files, [...gone, ...plan.writes.map((at) => leaves[at]!.path)])
      : 0;
    for (const path of gone) {
      const stat = files.lstat(path);
      if (stat === null || stat.isDirectory()) continue;
      files.remove(path);
      files.pruneEmpty(parentOf(path));
      removed++;
      const waiting = pause();
      if (waiting) await waiting;
    }
    const debris: string[] = [];
    let hasCaches = false;
    const onKept = () => void (hasCaches = true);
    const shrunk = directoriesAbove(gone);
    for (
      const path of removeDebris({ ...clean, keepsIgnored, shrunk, onKept, keeps: options.keeps })
    ) {
      if (path !== null) debris.push(path);
      const waiting = pause();
      if (waiting) await waiting;
    }
    if (folding) replanMissing(files, plan);
    if (hasCaches) await secondAfter(replaced, options.signal);
    const indexed = new Set(
      old.entries.filter((entry) => !entry.skipWorktree).map(({ path }) => path),
    );
    noteAdded(
      repository.gitDir,
      keepsIgnored ? [...clean.wanted].filter((path) => !indexed.has(path)) : [],
    );
    beginWriting(repository.gitDir);
    if (plan.writes.length >= ENOUGH_TO_SHARE) options.onManyFiles?.(plan.writes.length);
    await writePlainFiles(repository, context, plan, leaves, pause, options);
    for (const at of plan.writes) {
      if (plan.entries[at] !== null) continue;
      const leaf = leaves[at]!;
      plan.entries[at] = newEntry(leaf, writeLeaf(files, objects, settings, attributes, leaf));
      const waiting = pause();
      if (waiting) await waiting;
    }
    for (const path of plan.gitlinks) makeRoom(files, path, () => files.makeDirectory(path));
    const entries = plan.entries as IndexEntry[];
    const asBefore = cacheTree.oid === old.cacheTree?.oid &&
      entries.length === old.entries.length &&
      entries.every((entry, i) => entry === old.entries[i]);
    if (!asBefore) lock.commit({ entries, cacheTree });
    endWriting(repository.gitDir);
    return {
      written: plan.writes.length,
      removed,
      kept: plan.kept,
      debris,
      unfiltered: unfilteredPaths(leaves, plan, settings, attributes),
      submodules: [...plan.gitlinks],
      outsideSparse: plan.outside.size,
    };
  } finally {
    lock.release();
  }
}

/** In a large checkout, writes the files that need no conversion, with two threads if possible. The caller writes the rest. */
async function writePlainFiles(
  { objects }: Repository,
  { files, settings, attributes }: {
    readonly files: WorkTree;
    readonly settings: WorkTreeSettings;
    readonly attributes: AttributeLookup;
  },
  plan: CheckoutPlan,
  leaves: readonly TreeLeaf[],
  pause: () => Promise<void> | undefined,
  { oneThread }: CheckoutOptions,
): Promise<void> {
  if (plan.writes.length < ENOUGH_TO_SHARE) return;
  const plain = plan.writes.filter((at) => isPlain(leaves[at]!, settings, attributes));
  // In the order of the pack, each part of it is read once, and a delta comes soon after its base.
  const offsets = new Float64Array(leaves.length);
  for (const at of plain) offsets[at] = objects.offsetOf?.(leaves[at]!.oid) ?? 0;
  plain.sort((a, b) => offsets[a]! - offsets[b]!);
  const list = plain.map((at) => leaves[at]!);
  if (!oneThread) collectGarbage();
  const helper = oneThread ? null : startHelper(files.root, objects.directories(), list);
  const source = openForOnePass(objects.directories(), objects.format);
  const everything = [[0, list.length] as const];
  const take = helper?.take ?? (() => everything.pop() ?? null);
  try {
    for (let stretch = take(); stretch !== null; stretch = take()) {
      for (let i = stretch[0]; i < stretch[1]; i++) {
        const stat = writePlain(files, source, list[i]!);
        if (stat !== null) plan.entries[plain[i]!] = newEntry(list[i]!, stat);
        const waiting = pause();
        if (waiting) await waiting;
      }
    }
  } finally {
    source.close();
    // Wait even after an abort, because the worker must not write after the lock is released.
    for (const [i, stat] of await helper?.finish() ?? []) {
      plan.entries[plain[i]!] = newEntry(list[i]!, stat);
    }
  }
}

/** Reads the index, treating a damaged or unsupported one as empty. I/O errors are thrown. */
function readOrEmpty(path: string, objects: ObjectReader): IndexFile {
  try {
    return readIndex(path, objects);
  } catch (error) {
    if (!isAgentqError(error, "index-corrupt", "index-unsupported", "object-missing")) throw error;
    return { entries: [], cacheTree: null, timestamp: null };
  }
}

function cleanPlan(
  repository: Repository,
  files: WorkTree,
  leaves: readonly TreeLeaf[],
  plan: CheckoutPlan,
  ignoreCase: boolean,
) {
  const wanted = new Set<string>();
  for (const { path } of leaves) if (!plan.outside.has(path)) wanted.add(path);
  return {
    files,
    ignores: repositoryIgnores(repository, leafFiles(repository.objects, leaves, ".gitignore")),
    wanted,
    wantedDirectories: directoriesAbove(wanted),
    gitlinks: plan.gitlinks,
    outside: plan.outside,
    isRepositoryLink: (name: string) => name === ".git" || (ignoreCase && /^\.git$/i.test(name)),
  };
}

function directoriesAbove(paths: Iterable<string>): Set<string> {
  const found = new Set<string>();
  for (const path of paths) {
    for (let up = parentOf(path); up !== "" && !found.has(up); up = parentOf(up)) found.add(up);
  }
  return found;
}
