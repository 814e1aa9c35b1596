/** Read-only queries on queues and their messages. */
import type { Message, PeekOptions, QueueCounts, UnackedMessage } from "../../contract.ts";
import { decodeEnvelope } from "../../payload.ts";
import { noQueue } from "../shared.ts";
import type { Database } from "./database.ts";
import { toMessage } from "../../message.ts";
import { DUE_ROWS } from "./delays.ts";

/** Throws `queue-not-found` unless the queue exists. As in OpenViking, having messages is enough to exist. */
export function requireQueue(db: Database, queue: string): void {
  const known =
    db.sql("SELECT 1 FROM queue_metadata WHERE queue_name = ?1").get(queue) !== undefined ||
    db.sql("SELECT 1 FROM queue_messages WHERE queue_name = ?1 LIMIT 1").get(queue) !== undefined;
  if (!known) throw noQueue(queue);
}

/** A pending row. */
export interface Pending {
  readonly id: number;
  readonly messageId: string;
  readonly data: Uint8Array | null;
  readonly attempts: number;
  /** The row of a retry with the same id, which another program's enqueue has left behind. */
  readonly replaces?: number;
}

/**
 * Selects pending rows. The index is named explicitly because some SQLite versions would scan the table after an
 * ANALYZE that found almost all rows pending. Without the CAST and the `+ 0`, the plan would depend on the values of
 * the parameters, and SQLite would compile the statement again for every call.
 */
export const PENDING =
  `SELECT id, message_id, CAST(data AS BLOB) AS data, agentq_attempts AS attempts
  FROM queue_messages INDEXED BY idx_queue_status
  WHERE queue_name = CAST(?1 AS TEXT) AND status = 'pending' AND id > ?2 ORDER BY id LIMIT ?3 + 0`;
export const BLOCKED = `SELECT id, agentq_due FROM queue_messages
  WHERE queue_name = ?1 AND message_id = ?2 AND status = 'processing' LIMIT 1`;

/** Returns up to `count` pending rows after row `last`, oldest first, skipping ids that are being processed. */
export function nextPending(db: Database, queue: string, last: number, count: number): Pending[] {
  const found: Pending[] = [];
  while (found.length < count) {
    const want = count - found.length;
    const rows = db.sql(PENDING).all(queue, last, want);
    for (const row of rows) {
      last = Number(row.id);
      const messageId = String(row.message_id);
      const older = db.sql(BLOCKED).get(queue, messageId);
      if (older?.agentq_due === null) continue;
      const replaces = older && Number(older.id);
      const data = row.data as Uint8Array | null;
      found.push({ id: last, messageId, data, attempts: Number(row.attempts), replaces });
    }
    if (rows.length < want) break;
  }
  return found;
}

/** Reads both counts in one statement, so that they come from one snapshot. */
export function counts(db: Database, queue: string): QueueCounts {
  const row = db.run(() =>
    db.sql(
      `SELECT
        (SELECT count(*) FROM queue_messages WHERE queue_name = ?1 AND status = 'pending') AS ready,
        (SELECT count(*) FROM queue_messages WHERE queue_name = ?1 AND status IN ('delayed', 'processing')) AS others,
        (SELECT count(*) FROM queue_messages INDEXED BY agentq_delayed
          WHERE queue_name = ?1 AND agentq_due IS NOT NULL) AS delayed,
        EXISTS (SELECT 1 FROM queue_metadata WHERE queue_name = ?1) AS known`,
    ).get(queue)!
  );
  const pending = Number(row.ready) + Number(row.delayed);
  const processing = Number(row.others) - Number(row.delayed);
  if (!row.known && pending + processing === 0) throw noQueue(queue);
  return { pending, processing };
}

/** Whether all queues are complete in one snapshot. It probes the index once per state instead of counting. */
export function complete(db: Database, queues: readonly string[]): boolean {
  return db.read(() =>
    queues.every((queue) => {
      const row = db.sql(
        `SELECT EXISTS (SELECT 1 FROM queue_messages WHERE queue_name = ?1 AND status IN ('pending', 'delayed'))
              OR EXISTS (SELECT 1 FROM queue_messages WHERE queue_name = ?1 AND status = 'processing') AS unacked,
            EXISTS (SELECT 1 FROM queue_metadata WHERE queue_name = ?1) AS known`,
      ).get(queue)!;
      if (!row.known && !row.unacked) throw noQueue(queue);
      return !row.unacked;
    })
  );
}

export function messages(db: Database, queue: string): UnackedMessage[] {
  return db.run(() => {
    requireQueue(db, queue);
    return db.sql(
      `SELECT message_id, agentq_due, CAST(data AS BLOB) AS data,
         status <> 'processing' OR agentq_due IS NOT NULL AS waiting FROM queue_messages
       WHERE queue_name = ?1 AND status IN ('pending', 'delayed', 'processing')
       ORDER BY waiting, agentq_due, id`,
    ).all(queue).map((row) => {
      const decoded = decodeEnvelope(row.data as Uint8Array | null);
      return {
        id: String(row.message_id),
        state: row.waiting ? "pending" as const : "processing" as const,
        ...("data" in decoded ? decoded : { data: null }),
        ...(row.agentq_due !== null && { dueAt: Number(row.agentq_due) }),
      };
    });
  });
}

const PEEK_DUE = `SELECT message_id, CAST(data AS BLOB) AS data ${DUE_ROWS} LIMIT 1 OFFSET ?3`;

/** Returns the next readable message. Unreadable ones are skipped; a dequeue moves them to the dead letters. */
export function peek(
  db: Database,
  queue: string,
  now: number,
  options?: PeekOptions,
): Message | null {
  return db.run(() => {
    for (let last = 0;;) {
      const [row] = nextPending(db, queue, last, 1);
      if (row === undefined) break;
      const decoded = decodeEnvelope(row.data);
      if ("data" in decoded) return toMessage({ id: row.messageId, data: decoded.data });
      options?.onUnreadable?.(row.messageId, decoded.problem);
      last = row.id;
    }
    for (let skipped = 0;; skipped++) {
      const row = db.sql(PEEK_DUE).get(queue, now, skipped);
      if (row === undefined) break;
      const id = String(row.message_id);
      const decoded = decodeEnvelope(row.data as Uint8Array | null);
      if ("problem" in decoded) options?.onUnreadable?.(id, decoded.problem);
      else if (db.sql(BLOCKED).get(queue, id)?.agentq_due !== null) {
        return toMessage({ id, data: decoded.data });
      }
    }
    requireQueue(db, queue);
    return null;
  });
}
