/**
 * Creates a store. If several processes try at once, only one succeeds.
 *
 *   root (made when missing) → namespace (mkdir: ours or nobody's) → lock → objects/ → sync namespace
 *   → state.json → format.json → sync namespace → sync root → unlock
 *
 * The first sync guarantees that `objects/` exists whenever both files do.
 *
 * A namespace without two valid files is `init-incomplete`, and is never reused, completed or deleted. With
 * `resumeAfterInspection`, its files are moved aside so that a person can examine them.
 */
import { dirname, join } from "node:path";
import { AgentqError, isAgentqError } from "../errors.ts";
import { absolutePath, madeThroughNothing } from "../platform/fs/directory.ts";
import { errnoOf, ioError, syncDirectoryAt, withIoError } from "../platform/fs/durable.ts";
import { inTurn } from "../platform/fs/directory-lock.ts";
import { assertUsableUmask } from "../platform/fs/umask.ts";
import { admitRoot, lstatOrNull, wrongKind } from "./admit.ts";
import {
  type ExclusiveFile,
  releaseLeftovers,
  releaseOrKeep,
  tryExclusive,
} from "./lock/exclusive.ts";
import { DIRECTORY_MODE, FILE_MODE, NAMESPACE, type StorePaths, storePaths } from "./layout.ts";
import { beingMade, readContext } from "./open.ts";
import { storePlatform, storeWait } from "./platform.ts";
import { moveAside, withRemains } from "./incomplete-init.ts";
import { emptyState } from "./state/state.ts";
import { encodeState, serializeFormat } from "./state/state-file.ts";
import type { StoreSite } from "./sites.ts";
import type { StoreOptions, StorePlatform } from "./types.ts";
import { findV1Mark, v1Directory } from "./v1/detect.ts";
import { refuseInsideStore } from "./v2-marks.ts";

export interface InitOptions extends StoreOptions {
  /** Skip permission checks, for file systems without permissions. The setting is recorded in the store. */
  allowOpenModes?: boolean;
  /** Move the files of an interrupted initialisation aside and start again. */
  resumeAfterInspection?: boolean;
}

export interface InitReport {
  readonly root: string;
  readonly storeId: string;
  /** The directory that an earlier attempt's files were moved to, or null. */
  readonly movedAside: string | null;
}

/**
 * Creates a store in `root`.
 * @throws `store-exists`, `init-incomplete`, `v1-directory`, `v2-directory`, `mode-unsupported`, or
 * `store-locked` if another process takes too long to create it
 *
 * @example
 * ```ts
 * import { initStore } from "./src/store/mod.ts";
 *
 * const { storeId } = await initStore("/var/lib/app/store");
 * ```
 */
export async function initStore(root: string, options: InitOptions = {}): Promise<InitReport> {
  const paths = storePaths(absolutePath(root));
  refuseInsideStore(paths.root);
  const platform = storePlatform(options);
  releaseLeftovers(platform);
  if (platform.files.hasModes) assertUsableUmask(paths.root);
  const fresh = ensureRoot(platform, paths.root);
  // Lock the root directory, because the store's own lock file is moved aside with the rest. Otherwise a slow process
  // could move the files of a store that a faster one has just created.
  const turn = {
    ...storeWait(paths.root, options),
    what: `waiting for another process to initialise the store in ${paths.root}`,
    late: () => beingMade(paths),
  };
  return await inTurn(paths.root, turn, () => initRoot(platform, paths, fresh, options));
}

/** @param fresh whether this call has just created the root */
async function initRoot(
  platform: StorePlatform,
  paths: StorePaths,
  fresh: boolean,
  options: InitOptions,
): Promise<InitReport> {
  const openModes = options.allowOpenModes === true;
  let movedAside: string | null = null;
  if (!fresh) {
    if (lstatOrNull(platform.files, paths.namespace) !== null) {
      await refuseExisting(platform, paths, options);
      movedAside = moveAside(platform, paths);
    } else {
      const mark = findV1Mark(platform.files, paths.root);
      if (mark !== null) throw v1Directory(paths.root, mark);
    }
    if (!openModes) narrowRoot(platform, paths.root);
    syncFoundRoot(platform, paths.root);
  }
  admitRoot(platform.files, paths.root, { strictModes: !openModes });
  if (!openModes && platform.files.hasModes) probeModes(platform, paths.root);
  const storeId = platform.token();
  if (!makeNamespace(platform, paths)) {
    // Another process created the namespace first. Wait for it to finish, then report what it created.
    await refuseExisting(platform, paths, { ...options, resumeAfterInspection: false });
    return { root: paths.root, storeId, movedAside };
  }
  try {
    const lock = tryExclusive(platform, paths.lock);
    if (lock === null) {
      await refuseExisting(platform, paths, { ...options, resumeAfterInspection: false });
    } else fillNamespace(platform, paths, lock, storeId, openModes);
  } catch (error) {
    throw withRemains(platform, paths, error, movedAside);
  }
  return { root: paths.root, storeId, movedAside };
}

/** Throws unless the namespace is incomplete and the caller has allowed moving it aside. */
async function refuseExisting(
  platform: StorePlatform,
  paths: StorePaths,
  options: InitOptions,
): Promise<void> {
  try {
    const { storeId } = await readContext(platform, paths, storeWait(paths.root, options), options);
    throw new AgentqError("store-exists", `${paths.root} already contains store ${storeId}`, {
      details: { path: paths.root, storeId },
    });
  } catch (error) {
    if (!isAgentqError(error, "init-incomplete")) throw error;
    if (options.resumeAfterInspection !== true) throw error;
  }
}

/** Creates the root and any missing parents. Returns true if this call created the root. */
function ensureRoot(platform: StorePlatform, root: string): boolean {
  const { files } = platform;
  const stat = lstatOrNull(files, root);
  if (stat !== null) {
    if (stat.kind === "directory") return false;
    throw wrongKind(root, stat.kind, "directory", "root");
  }
  const parent = dirname(root);
  if (parent !== root && lstatOrNull(files, parent) === null) ensureRoot(platform, parent);
  try {
    files.mkdir("init.mkdir-root", root, DIRECTORY_MODE);
  } catch (error) {
    // Another process has just created it, so validate it as an existing root.
    if (errnoOf(error) === "EEXIST") return ensureRoot(platform, root);
    throw madeThroughNothing(root, error) ?? ioError("make", root, error);
  }
  syncParent(platform, root);
  return true;
}

/** Makes the root's directory entry durable. A parent that is a symlink is followed, as mkdir followed it. */
function syncParent(platform: StorePlatform, root: string): void {
  const parent = dirname(root);
  const isLink = lstatOrNull(platform.files, parent)?.kind === "symlink";
  syncDirectoryAt(platform.files, "init.sync-root-parent", isLink ? `${parent}/.` : parent);
}

/** Syncs the parent of an existing root, whose creator may have died before doing so. */
function syncFoundRoot(platform: StorePlatform, root: string): void {
  try {
    syncParent(platform, root);
  } catch (error) {
    // A parent that this user cannot read cannot be synced. That is left to its owner.
    const { code } = ((error as AgentqError).cause ?? {}) as { code?: string };
    if (code !== "EACCES" && code !== "EPERM") throw error;
  }
}

/** Sets an existing empty root to mode 0700. A directory that holds other files is left unchanged. */
function narrowRoot(platform: StorePlatform, root: string): void {
  const { files } = platform;
  if (!files.hasModes || files.lstat(root)?.mode === DIRECTORY_MODE) return;
  // The files of a concurrent `init` do not count.
  const isTemporary = (name: string) => name.startsWith(PROBE) || name === NAMESPACE;
  if (!files.readdir(root).every(isTemporary)) return;
  withIoError("chmod", root, () => files.chmod("init.chmod-root", root, DIRECTORY_MODE));
}

const PROBE = ".agentq-probe-";

/** Throws `mode-unsupported` if the file system does not keep permission bits. Runs before the store is created. */
function probeModes(platform: StorePlatform, root: string): void {
  const { files } = platform;
  const probe = join(root, `${PROBE}${platform.token()}`);
  const mode = withIoError("make", probe, () => {
    files.mkdir("init.probe-mkdir", probe, DIRECTORY_MODE);
    const kept = files.lstat(probe)?.mode ?? 0;
    files.rmdir("init.probe-rmdir", probe);
    return kept;
  });
  if (mode === DIRECTORY_MODE) return;
  throw new AgentqError(
    "mode-unsupported",
    `the file system of ${root} does not support permissions (0700 became ` +
      `${mode.toString(8)})`,
    { details: { path: root } },
  );
}

/** Creates the namespace directory. Returns false if another process has created it. */
function makeNamespace(platform: StorePlatform, paths: StorePaths): boolean {
  try {
    platform.files.mkdir("init.mkdir-namespace", paths.namespace, DIRECTORY_MODE);
    return true;
  } catch (error) {
    if (errnoOf(error) === "EEXIST") return false;
    throw ioError("make", paths.namespace, error);
  }
}

function fillNamespace(
  platform: StorePlatform,
  paths: StorePaths,
  lock: ExclusiveFile,
  storeId: string,
  openModes: boolean,
): void {
  const { files } = platform;
  try {
    withIoError(
      "make",
      paths.objects,
      () => files.mkdir("init.mkdir-objects", paths.objects, DIRECTORY_MODE),
    );
    syncDirectoryAt(files, "init.sync-objects", paths.objects);
    syncDirectoryAt(files, "init.sync-namespace", paths.namespace);
    createFile(platform, paths.state, encodeState(emptyState(storeId)), {
      create: "init.create-state",
      write: "init.write-state",
      sync: "init.sync-state",
    });
    const format = new TextEncoder().encode(serializeFormat({ storeId, openModes }));
    createFile(platform, paths.format, format, {
      create: "init.create-format",
      write: "init.write-format",
      sync: "init.sync-format",
    });
    syncDirectoryAt(files, "init.sync-namespace", paths.namespace);
    syncDirectoryAt(files, "init.sync-root", paths.root);
  } finally {
    releaseOrKeep(platform, lock);
  }
}

function createFile(
  platform: StorePlatform,
  path: string,
  content: Uint8Array | readonly Uint8Array[],
  sites: { create: StoreSite; write: StoreSite; sync: StoreSite },
): void {
  const { files } = platform;
  withIoError("write", path, () => {
    const fd = files.create(sites.create, path, FILE_MODE);
    try {
      files.write(sites.write, fd, content);
      files.sync(sites.sync, fd);
    } finally {
      files.close(fd);
    }
  });
}
