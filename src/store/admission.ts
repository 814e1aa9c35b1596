/** Admission: validates the store's files and loads its state before a transaction uses them. */
import { Buffer } from "node:buffer";
import { AgentqError, isAgentqError } from "../errors.ts";
import { syncDirectoryAt } from "../platform/fs/durable.ts";
import type { FileStat } from "../platform/fs/files.ts";
import { textOf } from "../platform/utf8.ts";
import {
  type AdmissionPolicy,
  admitDirectory,
  admitFile,
  admitRoot,
  type AdmittedFile,
  isAlike,
  isUnchanged,
} from "./admit.ts";
import { orDamaged } from "./damage.ts";
import { shellWord } from "../platform/process/shell-word.ts";
import type { StoreState } from "./state/state.ts";
import { parseFormat, parseState } from "./state/state-file.ts";
import type { StorePaths } from "./layout.ts";
import type { LockWait } from "./lock/lock.ts";
import type { StoreLimits, StorePlatform } from "./types.ts";

/** An opened store, as its operations see it. */
export interface StoreContext {
  readonly paths: StorePaths;
  readonly platform: StorePlatform;
  readonly limits: StoreLimits;
  readonly wait: LockWait;
  readonly policy: AdmissionPolicy;
  readonly storeId: string;
  /**
   * The last state known to be durable. While state.json matches it, the file needs no parsing and its directory no
   * sync. Null while a transaction is changing the state.
   */
  trusted: KnownState | null;
  /** The metadata of format.json when it was last validated. */
  formatFile: FileStat | null;
  /** Settles when the most recently requested transaction has ended. */
  turn?: Promise<void>;
}

/** A parsed state, with the metadata and bytes that identify its file. */
export interface KnownState {
  readonly stateFile: FileStat;
  /** The file's exact bytes. For a large file, only the first bytes, which include the revision. */
  readonly bytes: Uint8Array;
  readonly state: StoreState;
}

export interface Admitted extends KnownState {
  readonly namespace: FileStat;
}

export const MAX_FORMAT_BYTES = 4096;

/** Validates the root, the namespace, format.json, state.json and `objects/`, and makes the state durable. */
export function admit(context: StoreContext): Admitted {
  const { paths, policy } = context;
  const { files } = context.platform;
  admitRoot(files, paths.root, policy);
  const namespace = admitDirectory(files, paths.namespace, policy);
  admitFormat(context);
  const state = admitState(context);
  admitObjects(context, state.state);
  return { ...state, namespace };
}

/** Validates `objects/`. If it were missing, every payload would look lost. A symlink would send payloads elsewhere. */
function admitObjects(
  { paths, policy, platform: { files } }: StoreContext,
  state: StoreState,
): void {
  try {
    admitDirectory(files, paths.objects, policy);
  } catch (error) {
    if (!isAgentqError(error, "io-error") || error.details?.errno !== "ENOENT") throw error;
    // The directory is not recreated here, because readers also run this code and must change nothing.
    const isEmpty = state.slots === 0 && state.failed.size === 0;
    throw new AgentqError("store-invalid", `${paths.objects} is missing`, {
      cause: error,
      hint: isEmpty
        ? "The store holds no messages, so nothing is lost. Recreate the directory: mkdir -m " +
          `700 ${shellWord(paths.objects)}`
        : "The payloads are missing. Restore the directory from a backup.",
      details: { path: paths.objects },
    });
  }
}

function admitState(context: StoreContext): KnownState {
  const { paths, policy, limits } = context;
  const { files } = context.platform;
  const known = context.trusted;
  const large = known !== null && known.stateFile.size >= LARGE_STATE_BYTES;
  const { maxStateBytes } = limits;
  let read = admitFile(files, paths.state, policy, maxStateBytes, large ? HEAD_BYTES : undefined);
  if (known !== null && isKnown(known, read, large)) {
    return { ...known, stateFile: read.stat };
  }
  if (large) read = admitFile(files, paths.state, policy, maxStateBytes);
  // The writer may have died between the rename and the sync, so sync to make the state durable.
  syncDirectoryAt(files, "admit.sync-parent", paths.namespace);
  const state = parsed(context, parseState, read.bytes, paths.state);
  if (state.storeId !== context.storeId) throw mismatch(context, paths.state);
  return { stateFile: read.stat, bytes: bytesToKnow([read.bytes]), state };
}

const LARGE_STATE_BYTES = 64 * 1024;
const HEAD_BYTES = 512;

/** Returns the bytes to keep in {@link KnownState}, given the pieces of an encoded state. */
export function bytesToKnow(pieces: readonly Uint8Array[]): Uint8Array {
  const length = pieces.reduce((sum, piece) => sum + piece.length, 0);
  return Buffer.concat(pieces, length < LARGE_STATE_BYTES ? length : HEAD_BYTES);
}

/**
 * Whether the file that was read holds the known state. A small file is compared byte for byte. A large file is
 * compared by its first bytes and its metadata. That is enough because every transaction changes the revision, which is
 * in the first bytes, and an in-place edit by another program changes the ctime.
 */
function isKnown(known: KnownState, read: AdmittedFile, large: boolean): boolean {
  return Buffer.compare(known.bytes, read.bytes) === 0 &&
    (!large || isAlike(read.stat, known.stateFile));
}

/** Validates format.json. The file never changes, so after the first read an lstat is enough. */
function admitFormat(context: StoreContext): void {
  const { paths, policy } = context;
  const { files } = context.platform;
  if (context.formatFile !== null && isUnchanged(files, paths.format, context.formatFile)) return;
  const { stat, bytes } = admitFile(files, paths.format, policy, MAX_FORMAT_BYTES);
  const format = parsed(context, parseFormat, bytes, paths.format);
  if (format.storeId !== context.storeId) throw mismatch(context, paths.format);
  context.formatFile = stat;
}

function parsed<T>(
  context: StoreContext,
  parse: (text: string, path: string) => T,
  bytes: Uint8Array,
  path: string,
): T {
  try {
    return parse(decode(bytes), path);
  } catch (error) {
    throw orDamaged(context.platform, context.paths, error);
  }
}

/** The error for a file with another store ID: either the two files disagree, or the whole store was replaced. */
function mismatch(context: StoreContext, path: string): AgentqError {
  const { paths, storeId } = context;
  const now = storeThere(context);
  if (now === null || now === storeId) {
    return new AgentqError("store-id-mismatch", `${path} does not belong to store ${storeId}`, {
      details: { path },
    });
  }
  return new AgentqError(
    "store-id-mismatch",
    `${paths.root} now holds store ${now}, but this process opened store ${storeId}`,
    {
      hint: "The store was recreated or restored while in use. Run the command again to use the " +
        "current one.",
      details: { path, opened: storeId, found: now },
    },
  );
}

/** The store ID that format.json and state.json now share, or null if they disagree or cannot be read. */
function storeThere({ paths, policy, limits, platform: { files } }: StoreContext): string | null {
  const read = (path: string, limit: number) => decode(admitFile(files, path, policy, limit).bytes);
  for (let tries = 1;; tries++) {
    try {
      const format = parseFormat(read(paths.format, MAX_FORMAT_BYTES), paths.format);
      const state = parseState(read(paths.state, limits.maxStateBytes), paths.state);
      return format.storeId === state.storeId ? state.storeId : null;
    } catch (error) {
      if (!isAgentqError(error)) throw error;
      // Users of the new store may have replaced state.json between two system calls.
      if (!isAgentqError(error, "identity-changed") || tries === 10) return null;
    }
  }
}

/** Decodes strict UTF-8. Invalid input gives text that the parser rejects. */
export function decode(bytes: Uint8Array): string {
  // This is not valid JSON, so the parser reports the file as malformed.
  return textOf(bytes) ?? "\ufffd";
}
