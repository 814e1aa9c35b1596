/**
 * Delayed messages are rows with the status `delayed` and a time in `agentq_due`. Programs that know no delays never
 * select them. Only these rows are in the index `agentq_delayed`, so other messages do not pay for it.
 */
import { PROMOTION_BATCH } from "../shared.ts";
import type { Database } from "./database.ts";

/**
 * Selects due rows, earliest first. If another program has used the id meanwhile, the row waits for that message.
 * The CAST keeps SQLite from compiling the statement again for every call.
 */
export const DUE_ROWS = `FROM queue_messages AS d INDEXED BY agentq_delayed
  WHERE queue_name = CAST(?1 AS TEXT) AND agentq_due <= ?2 AND NOT EXISTS (
    SELECT 1 FROM queue_messages INDEXED BY idx_queue_message_id
    WHERE queue_name = d.queue_name AND message_id = d.message_id
      AND (status = 'pending' OR id > d.id))
  ORDER BY agentq_due, id`;
const NEXT_DUE = `SELECT id ${DUE_ROWS} LIMIT 1`;

const APPEND = `INSERT INTO queue_messages
  (queue_name, message_id, data, timestamp, status, agentq_due, agentq_delivery, agentq_attempts, created_at)
  SELECT queue_name, message_id, data, timestamp, iif(?3 IS NULL, 'pending', 'delayed'), ?3,
         agentq_delivery, agentq_attempts + ?2, created_at FROM queue_messages WHERE id = ?1`;

/** Moves a message to the back by giving it a new row. Row numbers define the order, for other programs too. */
export function moveToBack(
  db: Database,
  row: number,
  addedAttempts: number,
  due: number | null,
): void {
  db.sql(APPEND).run(row, addedAttempts, due);
  db.sql("DELETE FROM queue_messages WHERE id = ?1").run(row);
}

/** Moves due messages to the back of the queue, before a dequeue of `count`. Call it in a write transaction. */
export function promoteDue(db: Database, queue: string, now: number, count: number): void {
  for (let left = count + PROMOTION_BATCH; left > 0; left--) {
    const row = db.sql(NEXT_DUE).get(queue, now);
    if (row === undefined) return;
    moveToBack(db, Number(row.id), 0, null);
  }
}
