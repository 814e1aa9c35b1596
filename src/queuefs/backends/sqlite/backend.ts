/**
 * The SQLite backend: all queues in one file, through `node:sqlite`. `schema.ts` has the tables.
 */
import { absolutePath } from "../../../platform/fs/directory.ts";
import { type LeaseClock, systemClock } from "../../clock.ts";
import type { QueueBackend } from "../../contract.ts";
import { type MultiQueue, registerMultiQueue } from "../../multi-queue.ts";
import { checkQueueName } from "../../names.ts";
import { recoverWatching } from "../../watch.ts";
import { dequeuingCalls, settlingCalls } from "../derived.ts";
import { noQueue, realPlace } from "../shared.ts";
import { workerLocks } from "../worker-locks.ts";
import { openDatabase, type SqliteOptions } from "./database.ts";
import { countFailed, listFailed, pruneFailed, retryFailed, showFailed } from "./dead-letters.ts";
import { cancel, enqueue } from "./enqueue.ts";
import * as look from "./queries.ts";
import { recover } from "./recover.ts";
import * as settle from "./settle.ts";
import * as take from "./take.ts";
import { withArgumentChecks } from "../../arguments.ts";

/** Opens the queues in `file`. Throws `backend-missing`, `backend-corrupt` and the like. */
export function sqliteBackend(
  file: string,
  options: SqliteOptions & { clock?: LeaseClock } = {},
): QueueBackend {
  const clock = options.clock ?? systemClock;
  const db = openDatabase(file, options);
  const path = absolutePath(file);
  const name = checkQueueName;
  const { announce, trustsPid } = workerLocks(`${realPlace(path)}-worker-`);

  const inTree = "(queue_name = ?1 OR substr(queue_name, 1, length(?1) + 1) = ?1 || '/')";
  const all = (prefix: string | undefined) =>
    db.sql(
      prefix === undefined
        ? "SELECT queue_name FROM queue_metadata ORDER BY queue_name"
        : `SELECT queue_name FROM queue_metadata WHERE ${inTree} ORDER BY queue_name`,
    ).all(...(prefix === undefined ? [] : [prefix])).map((row) => String(row.queue_name));
  const known = (queue: string) => {
    db.run(() => look.requireQueue(db, name(queue)));
    return queue;
  };

  const settleAndDequeue: MultiQueue["settleAndDequeue"] = async (steps, options) => {
    for (const { queue } of steps) name(queue);
    return take.settleAndDequeue(db, steps, options, clock);
  };

  const backend = withArgumentChecks({
    kind: "sqlite",
    storesDelays: true,
    label: db.label,
    identity: () => `sqlite ${db.id} ${realPlace(path)}`,
    create: async (queue) =>
      db.run(() =>
        Number(
          db.sql("INSERT OR IGNORE INTO queue_metadata (queue_name) VALUES (?1)").run(name(queue))
            .changes,
        ) > 0
      ),
    remove: async (queue) =>
      db.write(() => {
        name(queue);
        const removed = new Set(all(queue));
        const rows = db.sql(
          `DELETE FROM queue_messages WHERE ${inTree} RETURNING queue_name`,
        ).all(queue);
        for (const row of rows) removed.add(String(row.queue_name));
        if (removed.size === 0) throw noQueue(queue);
        db.sql(`DELETE FROM agentq_failed WHERE ${inTree}`).run(queue);
        db.sql(`DELETE FROM queue_metadata WHERE ${inTree}`).run(queue);
        return [...removed].sort();
      }),
    list: async (prefix) => db.run(() => all(prefix)),
    enqueue: async (queue, messages) => {
      const at = messages.some(({ delayMs }) => delayMs) ? clock().wall : Date.now();
      return enqueue(db, name(queue), messages, at);
    },
    ...dequeuingCalls(settleAndDequeue),
    ...settlingCalls(async (queue, endings) =>
      db.write(() => {
        known(queue);
        return endings.map((ending) => settle.end(db, queue, ending, () => clock().wall));
      })
    ),
    // A single ack needs only one statement.
    ack: async (queue, receipts) => settle.ack(db, name(queue), receipts),
    renew: async (queue, receipts, leaseMs) =>
      settle.renew(db, name(queue), receipts, leaseMs, clock),
    peek: async (queue, options) => look.peek(db, name(queue), clock().wall, options),
    status: async (queue) => look.counts(db, name(queue)),
    statuses: async (queues) =>
      db.read(() =>
        new Map(
          (queues?.map(name) ?? all(undefined)).map((queue) => [queue, look.counts(db, queue)]),
        )
      ),
    complete: async (queues) => look.complete(db, queues.map(name)),
    messages: async (queue) => look.messages(db, name(queue)),
    cancel: async (queue, id, options) => cancel(db, name(queue), id, options),
    clear: async (queue) =>
      db.run(() => {
        const removed = Number(
          db.sql("DELETE FROM queue_messages WHERE queue_name = ?1").run(name(queue)).changes,
        );
        if (removed === 0) known(queue);
        return removed;
      }),
    recover: async (queue, options = {}) => {
      const queues = queue === null ? db.run(() => all(undefined)) : [name(queue)];
      return await recoverWatching(
        options,
        (mayTake) => queues.flatMap((each) => recover(db, each, clock, mayTake)),
        trustsPid,
      );
    },
    failed: {
      list: async (queue, limit = -1) => listFailed(db, known(queue), limit),
      counts: async (queues) => countFailed(db, queues),
      show: async (queue, failedId) => showFailed(db, known(queue), failedId),
      retry: async (queue, failedIds, { note } = {}) =>
        retryFailed(db, known(queue), failedIds, Date.now(), note),
      prune: async (queue, which = {}) => pruneFailed(db, known(queue), which),
    },
    announce,
    close: async () => db.close(),
  });
  return registerMultiQueue(backend, { settleAndDequeue });
}
