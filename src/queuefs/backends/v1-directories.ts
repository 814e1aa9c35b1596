/** Recognises v1 queue directories by their names and contents, and creates them. */
import { lstatSync, mkdirSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { AgentqError } from "../../errors.ts";
import { madeThroughNothing } from "../../platform/fs/directory.ts";
import { errnoOf, ioError, withIoError } from "../../platform/fs/durable.ts";
import { assertUsableUmask } from "../../platform/fs/umask.ts";
import { MESSAGE, v1Contents } from "../../store/v1/contents.ts";
import { requireV1Place } from "../../store/v1/probe.ts";
import { holdsStore } from "../../store/v2-marks.ts";
import { checkQueueName, isQueueName, quoted } from "../names.ts";

/** The subdirectory of a queue that holds its dead letters. */
export const FAILED = "failed";

/** Checks or creates the directory of `v1:DIR`. Throws `backend-missing` if it is missing and `create` is false. */
export function requireDirectory(path: string, create: boolean): void {
  const found = withIoError("look at", path, () => statSync(path, { throwIfNoEntry: false }));
  if (found?.isDirectory()) return;
  if (found !== undefined) {
    throw new AgentqError("io-error", `${path} is not a directory`, {
      hint: "Pass the path of a directory: v1:DIR.",
      details: { path, errno: "ENOTDIR" },
    });
  }
  if (!create) throw new AgentqError("backend-missing", `there is no directory ${path}`);
  assertUsableUmask(path);
  requireV1Place(path);
  makeDirectory(path);
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

function makeDirectory(path: string): void {
  try {
    mkdirSync(path, { recursive: true, mode: 0o700 });
  } catch (error) {
    throw madeThroughNothing(path, error) ?? ioError("make", path, error);
  }
}

/**
 * Turns a directory into a queue. Returns true only in the process that created it. fs-safe makes it durable. If v1
 * cannot work here, this creates nothing and throws `helper-unavailable` or `mode-unsupported`.
 */
export function makeQueue(path: string): boolean {
  assertUsableUmask(path);
  requireV1Place(path);
  makeDirectory(path);
  const failed = join(path, FAILED);
  try {
    mkdirSync(failed, { mode: 0o700 });
    return true;
  } catch (error) {
    if (errnoOf(error) === "EEXIST") return false;
    throw ioError("make", failed, error);
  }
}

/** Refuses a symbolic link, as fs-safe does, because its target could change between operations. */
export function refuseLink(path: string, directory: string): void {
  if (!lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) return;
  throw new AgentqError("identity-changed", `${path} is a symbolic link`, {
    hint: `v1 does not follow symbolic links below ${directory}. Use the link's target, or ` +
      "remove the link.",
    details: { path },
  });
}

/** True if the directory contains v1 messages or a directory for dead letters. */
export function isQueueDirectory(path: string): boolean {
  return isDirectory(path) && v1Contents(path).isQueue;
}

/** If a directory contains other programs' files and no v1 files, returns the name of one. Otherwise null. */
export function foreignIn(path: string): string | null {
  if (!isDirectory(path)) return null;
  const { isQueue, foreign } = v1Contents(path);
  return isQueue || foreign?.startsWith(".") ? null : foreign;
}

/** The error for creating a queue among other programs' files, which would be treated as messages. */
export function noPlaceForQueue(path: string, foreign: string): AgentqError {
  return new AgentqError(
    "identity-changed",
    `${path} is not a v1 queue: it contains ${quoted(foreign)} and no v1 files`,
    {
      hint: "Use a separate directory for the queue. If it is a copied queue, restore its " +
        "permissions: chmod 700 for directories and 600 for files.",
      details: { path, foreign },
    },
  );
}

/** True if the directory is empty apart from dotfiles, such as fs-safe's `.fs-safe-…` and temporary files. */
export function isEmptyDirectory(path: string): boolean {
  return isDirectory(path) && readdirSync(path).every((name) => name.startsWith("."));
}

/** Validates a queue name. `failed` is refused as a segment, because it holds another queue's dead letters. */
export function checkV1Name(name: string): string {
  if (checkQueueName(name).split("/").includes(FAILED)) {
    throw new AgentqError(
      "queue-name-invalid",
      `${quoted(name)} is not a valid v1 queue name: ${FAILED} is reserved for dead letters`,
    );
  }
  return name;
}

/**
 * Refuses a new queue whose directory could collide with a message file of its parent queue, even if the parent is
 * created later. The check ignores case, because some file systems do.
 */
export function refuseMessageName(name: string, directory: string): void {
  const part = name.split("/").find((part, depth) =>
    MESSAGE.test(part.toLowerCase()) && (depth > 0 || isQueueDirectory(directory))
  );
  if (part === undefined) return;
  throw new AgentqError(
    "queue-name-invalid",
    `${quoted(name)} is not a valid v1 queue name: ${quoted(part)} could be a message ` +
      "file of the parent queue",
    { hint: "Choose a name whose parts don't end in .json, .processing or .delivered." },
  );
}

/** Lists every queue below `directory`, including those whose parent's name is not itself a valid queue name. */
export function below(directory: string, prefix: string): string[] {
  const names: string[] = [];
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    if (!entry.isDirectory() || entry.name === FAILED) continue;
    const name = `${prefix}${entry.name}`;
    const path = join(directory, entry.name);
    if (holdsStore(path)) continue;
    if (isQueueName(name) && isQueueDirectory(path)) names.push(name);
    if (isQueueName(`${name}/x`)) {
      for (const each of below(path, `${name}/`)) names.push(each);
    }
  }
  return names.sort();
}

export function isV1Name(name: string): boolean {
  return name !== FAILED && isQueueName(name);
}
