/**
 * The backend for v1 queue directories. It supports enqueue, dequeue, ack, fail and the read-only queries.
 *
 * The queue NAME of `v1:DIR` is the directory DIR/NAME. If DIR is itself a v1 queue, its only name is DIR's basename,
 * or `queue` if that is not a valid name. No segment of a name may be `failed`, which holds a queue's dead letters. v1
 * has no leases, attempt counts or failure reasons, and cannot return a message to pending. So `requeue`, `recover`,
 * `renew`, `clear`, `rm` and `failed retry|prune` throw `backend-unsupported`, and an unacknowledged message stays in
 * processing.
 */
import { randomUUID } from "node:crypto";
import { existsSync, lstatSync } from "node:fs";
import { basename, join } from "node:path";
import { AgentqError } from "../../errors.ts";
import { absolutePath, withoutLinks } from "../../platform/fs/directory.ts";
import { isInTree } from "../../store/names.ts";
import { openV1Queue, type V1Queue } from "../../store/v1/adapter.ts";
import { readBytes } from "../../store/v1/leftovers.ts";
import { refuseStore } from "../../store/v2-marks.ts";
import type {
  DeadLetter,
  Delivery,
  DequeueOptions,
  QueueBackend,
  QueueCounts,
} from "../contract.ts";
import { checkMessageId, quoted } from "../names.ts";
import { settlingCalls } from "./derived.ts";
import { noDeadLetter, noQueue, realPlace } from "./shared.ts";
import {
  below,
  checkV1Name,
  FAILED,
  foreignIn,
  isEmptyDirectory,
  isQueueDirectory,
  isV1Name,
  makeQueue,
  noPlaceForQueue,
  refuseLink,
  refuseMessageName,
  requireDirectory,
} from "./v1-directories.ts";
import { settle, take } from "./v1-deliveries.ts";
import { inTurn } from "../../platform/fs/directory-lock.ts";
import { inPart, readJson, toV1Payload } from "./v1-payload.ts";
import { UNREADABLE } from "../payload.ts";
import { toMessage } from "../message.ts";
import { withArgumentChecks } from "../arguments.ts";

/** The name of the queue in DIR itself, if DIR's basename is not a valid queue name. */
const UNNAMED = "queue";
/** The hint for a claimed message that nobody will settle. */
const AGAIN = "To deliver the message again, enqueue its data (see agentq queue messages NAME) " +
  "with the same --id, then ack the old one. If that id is also pending, only ack, " +
  "because enqueueing would replace the newer message. ";
const NO_REASON = "v1 keeps no reason";

/** Opens the v1 queues below (or in) `root`. Throws `backend-missing`, `v2-directory`, `helper-unavailable`. */
export function v1Backend(
  root: string,
  options: { create?: boolean; signal?: AbortSignal | undefined } = {},
): QueueBackend {
  const named = absolutePath(root);
  refuseStore(named);
  requireDirectory(named, options.create ?? false);
  const directory = withoutLinks(named);
  const queues = new Map<string, V1Queue>();
  const { signal } = options;
  /** Warnings about the locked messages that the last dequeue skipped. */
  const passed = new Set<string>();
  const onLocked = ({ message, hint }: AgentqError) => passed.add(`${message}. ${hint}`);
  const itself = isV1Name(basename(named)) ? basename(named) : UNNAMED;
  const pathOf = (name: string) => {
    let own = directory;
    for (const part of checkV1Name(name).split("/")) {
      refuseStore(own = join(own, part));
      refuseLink(own, directory);
    }
    return name === itself && isQueueDirectory(directory) && !isQueueDirectory(own)
      ? directory
      : own;
  };
  const open = async (name: string): Promise<V1Queue> => {
    const path = pathOf(name);
    // An empty directory is a queue too: fs-safe may keep the dead letters of one elsewhere.
    if (!isQueueDirectory(path) && !isEmptyDirectory(path)) throw notThere(name, path);
    refuseLink(join(path, FAILED), directory);
    let queue = queues.get(path);
    if (queue === undefined) {
      queues.set(path, queue = await openV1Queue(path, { prepare: false, signal, onLocked }));
    }
    return queue;
  };
  const notThere = (name: string, path: string): AgentqError => {
    const place = name === itself && foreignIn(path) === null ? directory : path;
    const foreign = foreignIn(place);
    if (foreign === null) return noQueue(name);
    const { message, hint, details } = noPlaceForQueue(place, foreign);
    return new AgentqError(
      "queue-not-found",
      `there is no queue ${quoted(name)}: ${message}`,
      { hint, ...(details === undefined ? {} : { details }) },
    );
  };
  const list = (): string[] => {
    const names = below(directory, "");
    return isQueueDirectory(directory) && !names.includes(itself) ? [itself, ...names] : names;
  };
  const counts = async (name: string): Promise<QueueCounts> => {
    const { pending, processing } = (await open(name)).counts();
    return { pending, processing };
  };
  const cannot = (what: string, instead = "") => () =>
    Promise.reject(
      new AgentqError("backend-unsupported", `v1:${root}: v1 queues can't ${what}`, {
        hint:
          `${instead}A v2 store (store:DIR) supports this operation. See docs/reference/queues.md.`,
      }),
    );
  const show = (queue: V1Queue, name: string, failedId: string): DeadLetter => {
    if (!queue.failed().includes(failedId)) throw noDeadLetter(name, failedId);
    const files = queue.filesOf(failedId);
    const data = readJson(files, "failed");
    const raw = data === null ? readBytes(files, "failed") : null;
    return {
      failedId,
      queue: name,
      id: failedId,
      reason: NO_REASON,
      attempts: 1,
      failedAt: Math.floor(lstatSync(files.failed).mtimeMs),
      data,
      raw: raw && new TextDecoder().decode(raw),
    };
  };

  const dequeue = async (
    name: string,
    { count = 1, onUnreadable }: DequeueOptions,
  ): Promise<Delivery[]> => {
    const queue = await open(name);
    passed.clear();
    return count === 0
      ? []
      : await asConsumer(queue.directory, () => take(queue, count, onUnreadable), signal);
  };

  const noWayBack = cannot("requeue a message", AGAIN);

  return withArgumentChecks({
    kind: "v1",
    label: `v1:${root}`,
    identity: () => `v1 ${realPlace(absolutePath(root))}`,
    create: async (name) => {
      const path = pathOf(name);
      if (isQueueDirectory(path)) return false;
      refuseMessageName(name, directory);
      const foreign = foreignIn(path);
      if (foreign !== null) throw noPlaceForQueue(path, foreign);
      const created = makeQueue(path);
      queues.set(path, await openV1Queue(path, { signal, onLocked }));
      return created;
    },
    remove: cannot("be removed"),
    cancel: cannot("cancel a message"),
    list: async (prefix) => list().filter((name) => prefix === undefined || isInTree(name, prefix)),
    enqueue: async (name, messages) => {
      if (messages.some(({ delayMs }) => delayMs)) return await cannot("delay a message")();
      const rows = messages.map(({ id, data }) => ({
        id: id === undefined ? randomUUID() : checkMessageId(id),
        payload: toV1Payload(data),
      }));
      const queue = await open(name);
      const enqueued: string[] = [];
      for (const { id, payload } of rows) {
        try {
          await queue.enqueue(id, payload);
        } catch (error) {
          throw enqueued.length === 0 ? error : inPart(error, enqueued, rows.length, id);
        }
        enqueued.push(id);
      }
      return enqueued;
    },
    dequeue,
    // v1 cannot do both in one commit, so it settles first and then dequeues.
    settleAndDequeue: async (name, endings, options) => {
      if (endings.some(({ how }) => how === "requeue" || how === "release")) {
        return await noWayBack();
      }
      const settlements = await settle(await open(name), endings);
      return { settlements, deliveries: await dequeue(name, options) };
    },
    ...settlingCalls(async (name, endings) => settle(await open(name), endings)),
    requeue: noWayBack,
    renew: cannot("renew a lease, because they have no leases"),
    peek: async (name, options) => {
      const queue = await open(name);
      for (const id of queue.pending()) {
        const data = readJson(queue.filesOf(id), "pending");
        if (data !== null) return toMessage({ id, data });
        // A file that is gone has been taken by a consumer.
        if (existsSync(queue.filesOf(id).pending)) options?.onUnreadable?.(id, UNREADABLE);
      }
      return null;
    },
    status: counts,
    statuses: async (names) => {
      const all = new Map<string, QueueCounts>();
      for (const name of names ?? list()) all.set(name, await counts(name));
      return all;
    },
    complete: async (names) => {
      for (const name of names) {
        const { pending, processing } = await counts(name);
        if (pending + processing > 0) return false;
      }
      return true;
    },
    messages: async (name) => {
      const queue = await open(name);
      const processing = (id: string) => readJson(queue.filesOf(id), "processing");
      const { pending, processing: claimed } = queue.unacked();
      const older = new Set(claimed);
      // A message that is being claimed briefly has both file names, then only the processing one. That file may
      // instead belong to an older generation.
      const waiting = (id: string) =>
        readJson(queue.filesOf(id), "pending") ?? readJson(queue.filesOf(id), "retired") ??
          (older.has(id) && existsSync(queue.filesOf(id).pending) ? null : processing(id));
      return [
        ...claimed.map((id) => ({ id, state: "processing" as const, data: processing(id) })),
        ...pending.map((id) => ({ id, state: "pending" as const, data: waiting(id) })),
      ];
    },
    clear: cannot("be cleared"),
    recover: cannot("recover a message", AGAIN),
    failed: {
      list: async (name, limit = Infinity) => {
        const queue = await open(name);
        return queue.failed().slice(0, limit).map((id) => show(queue, name, id));
      },
      counts: (names) => Promise.all(names.map(async (name) => (await open(name)).failed().length)),
      show: async (name, failedId) => show(await open(name), name, failedId),
      retry: cannot("retry a dead letter"),
      prune: cannot("prune dead letters"),
    },
    warnings: async () => [...passed],
    close: async () => {},
  });
}

/** How long a stopped consumer can block the others. After that, v1's at-least-once delivery applies. */
const CONSUMER_WAIT_MS = 5000;

/**
 * Runs `work` while no other agentq consumer of the directory does. v1 hands an unacknowledged message
 * to anyone who claims its id, so two consumers that both saw it pending would both receive it. The
 * lock is a flock on the directory, which other v1 programs neither see nor take.
 */
export function asConsumer<T>(
  directory: string,
  work: () => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  const what = `waiting for another consumer of ${directory}`;
  return inTurn(directory, { timeoutMs: CONSUMER_WAIT_MS, what, signal }, work);
}
