/**
 * Handles the files left by an interrupted `init`. They are never reused or deleted. The error lists them and explains
 * how to have them moved aside.
 */
import { join } from "node:path";
import { AgentqError, isAgentqError } from "../errors.ts";
import { makeRoom, syncDirectoryAt, withIoError } from "../platform/fs/durable.ts";
import { lstatOrNull } from "./admit.ts";
import { DIRECTORY_MODE, NAMESPACE, type StorePaths } from "./layout.ts";
import { holderLiveness } from "./lock/observed-lock.ts";
import { shellWord } from "../platform/process/shell-word.ts";
import { describeOwner, findLocks } from "./lock/stale.ts";
import type { StorePlatform } from "./types.ts";

/** Adds to an I/O error from a failed `init` which files it left and how to recover. */
export function withRemains(
  platform: StorePlatform,
  paths: StorePaths,
  error: unknown,
  movedAside: string | null,
): unknown {
  if (!isAgentqError(error, "io-error", "durability-unavailable")) return error;
  const left = listed(platform, paths);
  if (left === null) return error;
  const first = makeRoom(error) ?? "Fix the problem above";
  const what = left.length === 0
    ? "was left empty"
    : `was left partly initialised (${left.join(", ")})`;
  return new AgentqError(error.code, `${error.message}; ${paths.namespace} ${what}`, {
    cause: error,
    hint: `${first}, then ${recoveryHint(paths, left)}`,
    retryable: error.retryable,
    details: { ...error.details, left: paths.namespace, ...(movedAside ? { movedAside } : {}) },
  });
}

/** Adds a recovery hint to `init-incomplete`. Other errors are returned unchanged. */
export function withRecoveryHint(
  platform: StorePlatform,
  paths: StorePaths,
  error: unknown,
): unknown {
  if (!isAgentqError(error, "init-incomplete")) return error;
  const left = listed(platform, paths);
  if (left === null) return error;
  const hint = recoveryHint(paths, left);
  const { message, details } = error;
  return new AgentqError("init-incomplete", message, {
    cause: error.cause,
    hint: hint[0]!.toUpperCase() + hint.slice(1),
    ...(details === undefined ? {} : { details }),
  });
}

function recoveryHint({ root, namespace }: StorePaths, left: readonly string[]): string {
  // rmdir is safe to suggest, because it fails if the directory is no longer empty.
  if (left.length === 0) return `run: rmdir ${shellWord(namespace)}; then run the command again.`;
  return `inspect the contents of ${namespace}; then run: agentq store init ` +
    `--resume-after-inspection --store ${shellWord(root)}`;
}

/** The sorted names in the namespace directory, or null if it is missing or unreadable. */
function listed({ files }: StorePlatform, { namespace }: StorePaths): string[] | null {
  try {
    return lstatOrNull(files, namespace)?.kind === "directory"
      ? files.readdir(namespace).sort()
      : null;
  } catch {
    return null;
  }
}

/** Moves the leftover files one by one into a sibling directory and returns its path. It never renames a directory. */
export function moveAside(platform: StorePlatform, paths: StorePaths): string {
  for (const lock of findLocks(platform, paths.namespace)) {
    const liveness = holderLiveness(platform, lock);
    if (liveness === "gone") continue;
    throw new AgentqError(
      "store-locked",
      `${lock.path} is held by ${describeOwner(lock)}, and agentq cannot prove that it has ` +
        "exited",
      {
        hint: liveness === "alive"
          ? "Wait for that process to finish, or stop it. If it runs in a container, the pid is " +
            "the one inside that container."
          : "Make sure that no process uses this directory, then run: agentq store unlock " +
            `--store ${shellWord(paths.root)} --owner-token ${lock.token} --i-have-checked`,
        details: { path: lock.path, ownerToken: lock.token },
      },
    );
  }
  const aside = join(paths.root, `${NAMESPACE}.incomplete-${platform.token()}`);
  withIoError("move aside", paths.namespace, () => moveTree(platform, paths.namespace, aside));
  syncDirectoryAt(platform.files, "aside.sync", paths.root);
  return aside;
}

function moveTree(platform: StorePlatform, from: string, to: string): void {
  const { files } = platform;
  if (files.lstat(from)?.kind !== "directory") {
    files.rename("aside.rename-file", from, to);
    return;
  }
  files.mkdir("aside.mkdir", to, DIRECTORY_MODE);
  for (const name of files.readdir(from)) moveTree(platform, join(from, name), join(to, name));
  files.syncDirectory("aside.sync", to);
  files.rmdir("aside.rmdir", from);
}
