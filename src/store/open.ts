/** Opens a store after validating its directory, format.json and state.json. It never repairs anything. */
import { AgentqError, isAgentqError } from "../errors.ts";
import { absolutePath } from "../platform/fs/directory.ts";
import { throwIfAborted } from "../platform/clock.ts";
import { startWaiting } from "../platform/waiting.ts";
import { admitDirectory, admitFile, admitRoot, lstatOrNull, wrongKind } from "./admit.ts";
import { allAnnouncements, announcerLiveness, listDirectory } from "./lock/announcements.ts";
import { holderLiveness, observeLock } from "./lock/observed-lock.ts";
import { orDamaged } from "./damage.ts";
import { type StorePaths, storePaths } from "./layout.ts";
import type { LockWait } from "./lock/lock.ts";
import { DEFAULT_LIMITS, storePlatform, storeWait } from "./platform.ts";
import { parseFormat } from "./state/state-file.ts";
import { admit, decode, MAX_FORMAT_BYTES } from "./admission.ts";
import type { StoreContext } from "./state/transaction.ts";
import type { StoreOptions, StorePlatform } from "./types.ts";
import { withRecoveryHint } from "./incomplete-init.ts";
import { shellWord } from "../platform/process/shell-word.ts";
import { refuseInsideStore } from "./v2-marks.ts";
import { findV1Mark, v1Directory } from "./v1/detect.ts";

/**
 * Opens the store in `root` and returns the context that its operations use.
 * @throws `store-missing`, `v1-directory`, `init-incomplete`, `store-invalid`, `version-unsupported`,
 * `store-id-mismatch`, `mode-unsupported`, `identity-changed`
 */
export async function openContext(root: string, options: StoreOptions): Promise<StoreContext> {
  const paths = storePaths(absolutePath(root));
  const platform = storePlatform(options);
  const wait = storeWait(paths.root, options);
  const opening = { ...wait, signal: options.openingSignal ?? wait.signal };
  return { ...await readContext(platform, paths, opening, options), wait };
}

/** How often and how long to retry while another process may be initialising the store. */
const GRACE_TRIES = 5;
const GRACE_MS = 10;
/** The initialising process may be descheduled between its first steps. */
const BEGINNING_TRIES = 50;

/**
 * Reads the store's format and state. If a running process holds or is about to take the lock in order to initialise
 * the store, this waits for it, up to the lock timeout.
 */
export async function readContext(
  platform: StorePlatform,
  paths: StorePaths,
  wait: LockWait,
  options: StoreOptions,
): Promise<StoreContext> {
  const started = performance.now();
  let ended = false;
  let isUsed = false;
  const waiting = startWaiting();
  try {
    for (let tries = 1;; tries++) {
      try {
        return readValidFiles(platform, paths, wait, options);
      } catch (cause) {
        const error = orDamaged(platform, paths, cause);
        if (error !== cause && !isUsed) {
          // The store may have been completed and used since its files were read. Read again before reporting damage.
          isUsed = true;
          continue;
        }
        const renamed = isAgentqError(error, "identity-changed") && tries <= GRACE_TRIES;
        if (!isAgentqError(error, "init-incomplete") && !renamed) throw error;
        const held = isHeld(platform, paths);
        if (performance.now() - started >= wait.timeoutMs) {
          throw held ? beingMade(paths) : withRecoveryHint(platform, paths, error);
        }
        const underWay = held || (tries <= BEGINNING_TRIES && isBeginning(platform, paths));
        if (tries > GRACE_TRIES && !underWay) {
          // The initialisation may have succeeded since the files were read, so read them once more.
          if (ended) throw withRecoveryHint(platform, paths, error);
          ended = true;
          continue;
        }
      }
      throwIfAborted(wait.signal);
      waiting.still(() => `waiting for another process to initialise the store in ${paths.root}`);
      await platform.sleep(GRACE_MS);
    }
  } finally {
    waiting.over();
  }
}

function isHeld(platform: StorePlatform, paths: StorePaths): boolean {
  const lock = observeLock(platform, paths.lock);
  return lock !== null && holderLiveness(platform, lock) === "alive";
}

/** Whether an `init` may be about to take the lock: the namespace is empty or has a running process's announcement. */
function isBeginning(platform: StorePlatform, { namespace }: StorePaths): boolean {
  if (lstatOrNull(platform.files, namespace)?.kind !== "directory") return false;
  return listDirectory(platform, namespace).length === 0 ||
    allAnnouncements(platform, namespace).some((one) =>
      announcerLiveness(platform, one) === "alive"
    );
}

export function beingMade({ root }: StorePaths): AgentqError {
  return new AgentqError("store-locked", `another process is still initialising ${root}`, {
    hint: "Wait and try again.",
    details: { path: root },
  });
}

function readValidFiles(
  platform: StorePlatform,
  paths: StorePaths,
  wait: LockWait,
  options: StoreOptions,
): StoreContext {
  const { files } = platform;
  if (lstatOrNull(files, paths.namespace) === null) throw missing(platform, paths);
  const modesUnknown = { strictModes: false };
  admitRoot(files, paths.root, modesUnknown);
  admitDirectory(files, paths.namespace, modesUnknown);
  for (const path of [paths.format, paths.state]) {
    if (lstatOrNull(files, path) === null) {
      throw new AgentqError("init-incomplete", `${path} is missing`, { details: { path } });
    }
  }
  const file = admitFile(files, paths.format, modesUnknown, MAX_FORMAT_BYTES);
  const format = parseFormat(decode(file.bytes), paths.format);
  const context: StoreContext = {
    paths,
    platform,
    wait,
    limits: { ...DEFAULT_LIMITS, ...options.limits },
    policy: { strictModes: !format.openModes },
    storeId: format.storeId,
    trusted: null,
    formatFile: null,
  };
  // Validate everything as a transaction would, with the permission policy that the store records.
  const { stateFile, bytes, state } = admit(context);
  return { ...context, trusted: { stateFile, bytes, state }, formatFile: null };
}

/** Returns `store-missing` or `v1-directory`. Throws if the root is inside another store or is not a directory. */
export function missing(platform: StorePlatform, paths: StorePaths): AgentqError {
  refuseInsideStore(paths.root);
  const root = lstatOrNull(platform.files, paths.root);
  if (root !== null && root.kind !== "directory") {
    throw wrongKind(paths.root, root.kind, "directory", "root");
  }
  if (root !== null) {
    const mark = findV1Mark(platform.files, paths.root);
    if (mark !== null) return v1Directory(paths.root, mark);
  }
  return new AgentqError("store-missing", `there is no v2 store in ${paths.root}`, {
    hint: `Create it with: agentq store init --store ${shellWord(paths.root)}`,
    details: { path: paths.root },
  });
}
