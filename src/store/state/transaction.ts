/**
 * One transaction: the only way anything in a store changes.
 *
 *   lock ─▶ admit ─▶ body (in memory) ─▶ objects, state temp ─▶ RENAME ─▶ sync parent ─▶ collect ─▶ unlock
 *                                        synced, all together      │           │
 *        crash here: the old state, at most orphans ◀──────────────┘           │
 *        crash here: the old or the new state, every object of both there ◀────┘
 *        crash after the sync: the new state
 *
 * The rename is the only commit point. Success is reported after the parent directory is synced, which
 * makes the rename durable. Transactions of one process run in order. Readers take no lock.
 */
import { AgentqError, isAgentqError } from "../../errors.ts";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";
import { admit, bytesToKnow, type StoreContext } from "../admission.ts";
import { collect, commit } from "./commit.ts";
import { type ExclusiveFile, releaseOrKeep } from "../lock/exclusive.ts";
import type { StorePaths } from "../layout.ts";
import { acquireLock } from "../lock/lock.ts";
import { readObject } from "../payload.ts";
import { nextRevision, type StoreState } from "./state.ts";
import { encodeState } from "./state-file.ts";
import type { Revision, Token } from "../types.ts";

export type { StoreContext };

/** What an operation works with under the lock. */
export interface Transaction {
  readonly state: StoreState;
  /** The revision that the state will have if anything changes. */
  readonly revision: Revision;
  readonly context: StoreContext;
  /** Adds a payload, which is written before the commit. */
  addObject(bytes: Uint8Array): Token;
  /** Marks a payload as unreferenced, so that it is deleted after the commit. */
  releaseObject(object: Token): void;
  /** Marks the state as changed. With `bounded`, the change must respect the limits on new messages. */
  change(growth?: "bounded"): void;
}

/** The share of the state's size limit that new messages cannot use, so that a full store can still be drained. */
const DRAIN_RESERVE = 1 / 16;

/** The minimum wait for the lock, even if the timeout was used up behind this process's earlier transactions. */
const LEAST_WAIT_MS = 1000;

/**
 * Runs `body` under the lock on the validated state, and commits its changes. Either `signal` or the store's own signal
 * aborts the wait for the lock.
 */
export async function transact<T>(
  context: StoreContext,
  body: (transaction: Transaction) => T,
  signal?: AbortSignal,
): Promise<T> {
  // Run this process's transactions in order. Otherwise a caller that starts another as soon as it has finished would
  // always get the lock before those that are waiting.
  const asked = performance.now();
  const result = (context.turn ?? Promise.resolve()).then(() =>
    inTurn(context, asked, body, signal)
  );
  context.turn = result.then(() => {}, () => {});
  return await result;
}

async function inTurn<T>(
  context: StoreContext,
  asked: number,
  body: (transaction: Transaction) => T,
  signal: AbortSignal | undefined,
): Promise<T> {
  const { platform, paths, wait } = context;
  const either = signal && wait.signal
    ? AbortSignal.any([wait.signal, signal])
    : signal ?? wait.signal;
  const timeoutMs = Math.max(
    wait.timeoutMs - (performance.now() - asked),
    Math.min(wait.timeoutMs, LEAST_WAIT_MS),
  );
  const lock = await acquireLock(platform, paths.lock, { ...wait, timeoutMs, signal: either });
  try {
    return await runLocked(context, lock, body);
  } catch (error) {
    throw typed(paths, error);
  } finally {
    // A failure to release the lock does not change the transaction's outcome.
    releaseOrKeep(platform, lock);
  }
}

/** Converts a system error that no more specific handler caught to an `io-error`. */
export function typed(paths: StorePaths, error: unknown): unknown {
  return errnoOf(error) === null ? error : ioError("use the store in", paths.root, error);
}

async function runLocked<T>(
  context: StoreContext,
  lock: ExclusiveFile,
  body: (transaction: Transaction) => T,
): Promise<T> {
  const admitted = admit(context);
  const { state } = admitted;
  const objects = new Map<Token, Uint8Array>();
  const released: Token[] = [];
  let changed = false;
  let grows = false;
  const transaction: Transaction = {
    state,
    revision: nextRevision(state.revision),
    context,
    addObject(bytes) {
      const object = context.platform.token();
      objects.set(object, bytes);
      return object;
    },
    releaseObject: (object) => void released.push(object),
    change(growth) {
      changed = true;
      if (growth === "bounded") grows = true;
    },
  };

  // The body may leave the in-memory state half changed, so it is not trusted again until the transaction succeeds.
  context.trusted = null;
  const result = body(transaction);
  if (!changed) {
    const { stateFile, bytes } = admitted;
    context.trusted = { stateFile, bytes, state };
    return result;
  }
  state.revision = transaction.revision;
  const pieces = encodeState(state);
  assertWithinLimits(context, state, pieces, grows);
  const stateFile = await commit(context, lock, admitted, objects, pieces);
  context.trusted = { stateFile, bytes: bytesToKnow(pieces), state };
  await collect(context, released, stateFile.dev);
  return result;
}

/** Reads a payload under the lock. Returns the error instead if the payload is permanently unreadable. */
export function readOrError(transaction: Transaction, object: Token): Uint8Array | AgentqError {
  try {
    return readObject(transaction.context, object);
  } catch (error) {
    if (!isAgentqError(error, "payload-unreadable")) throw error;
    return error;
  }
}

function assertWithinLimits(
  context: StoreContext,
  state: StoreState,
  pieces: readonly Uint8Array[],
  grows: boolean,
): void {
  const { maxSlots, maxStateBytes } = context.limits;
  const bytes = pieces.reduce((sum, { length }) => sum + length, 0);
  if (grows && state.slots > maxSlots) {
    throw new AgentqError(
      "limit-exceeded",
      `the store would exceed its limit of ${maxSlots} messages`,
      {
        details: { slots: state.slots, limit: maxSlots },
      },
    );
  }
  const limit = grows ? Math.floor(maxStateBytes * (1 - DRAIN_RESERVE)) : maxStateBytes;
  if (bytes > limit) {
    throw new AgentqError(
      "limit-exceeded",
      `the store's state would exceed its limit of ${limit} bytes`,
      {
        details: { bytes, limit, failed: state.failed.size },
      },
    );
  }
}
