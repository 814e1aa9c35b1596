/** Dead letters. They have their own table, so that other programs never see them. */
import { Buffer } from "node:buffer";
import { textOf } from "../../../platform/utf8.ts";
import { freeFailedId } from "../../../store/names.ts";
import type { DeadLetter } from "../../contract.ts";
import { unpackReason } from "../../letter-kind.ts";
import { withNote } from "../../note.ts";
import { decodeEnvelope, encodeEnvelope } from "../../payload.ts";
import { retriedStamp } from "../../stamp.ts";
import { idInUse, noDeadLetter, unreadable } from "../shared.ts";
import type { Database } from "./database.ts";

/**
 * Moves a row to the dead letters. Call it inside a write transaction. With `untried`, the last
 * delivery does not count as an attempt.
 */
export function bury(
  db: Database,
  row: number,
  reason: string,
  at: number,
  untried = false,
): void {
  const message = db.sql("SELECT queue_name, message_id FROM queue_messages WHERE id = ?1").get(
    row,
  )!;
  const taken = (failedId: string) =>
    db.sql("SELECT 1 FROM agentq_failed WHERE queue_name = ?1 AND failed_id = ?2").get(
      message.queue_name as string,
      failedId,
    ) !== undefined;
  const failedId = freeFailedId(String(message.message_id), taken);
  db.sql(
    `INSERT INTO agentq_failed (queue_name, failed_id, message_id, data, reason, attempts, failed_at)
     SELECT queue_name, ?2, message_id, data, ?3, agentq_attempts + ?5, ?4
     FROM queue_messages WHERE id = ?1`,
  ).run(row, failedId, reason.toWellFormed(), at, untried ? 0 : 1);
  db.sql("DELETE FROM queue_messages WHERE id = ?1").run(row);
}

const SELECT = `SELECT id, queue_name, failed_id, message_id, CAST(data AS BLOB) AS data,
  CAST(reason AS BLOB) AS reason,
  attempts, failed_at FROM agentq_failed WHERE queue_name = ?1`;

export function listFailed(db: Database, queue: string, limit: number): DeadLetter[] {
  return db.run(() =>
    db.sql(`${SELECT} ORDER BY id LIMIT ?2`).all(queue, limit).map((row) => letter(row))
  );
}

export function countFailed(db: Database, queues: readonly string[]): number[] {
  const count = "SELECT count(*) AS n FROM agentq_failed WHERE queue_name = ?1";
  return db.read(() => queues.map((queue) => Number(db.sql(count).get(queue)!.n)));
}

export function showFailed(db: Database, queue: string, failedId: string): DeadLetter {
  const row = db.run(() => db.sql(`${SELECT} AND failed_id = ?2`).get(queue, failedId));
  if (row === undefined) throw noDeadLetter(queue, failedId);
  return letter(row);
}

export function retryFailed(
  db: Database,
  queue: string,
  failedIds: readonly string[],
  at: number,
  note?: string,
): string[] {
  return db.write(() =>
    [...new Set(failedIds)].map((failedId) => {
      const found = showFailed(db, queue, failedId);
      if (found.data === null) throw unreadable(queue, failedId);
      const pending = db.sql(
        "SELECT max(status <> 'processing' OR agentq_due IS NOT NULL) AS pending FROM queue_messages WHERE queue_name = ?1 AND message_id = ?2",
      ).get(queue, found.id)!.pending;
      if (pending !== null) throw idInUse(queue, failedId, pending ? "pending" : "processing");
      const data = withNote(found.id, found.data, note);
      const envelope = encodeEnvelope(found.id, data, at, retriedStamp(found));
      db.sql(
        `INSERT INTO queue_messages (queue_name, message_id, data, timestamp, status)
         VALUES (?1, ?2, ?3, ?4, 'pending')`,
      ).run(queue, found.id, envelope, Math.floor(at / 1000));
      db.sql("DELETE FROM agentq_failed WHERE queue_name = ?1 AND failed_id = ?2").run(
        queue,
        failedId,
      );
      return found.id;
    })
  );
}

export function pruneFailed(
  db: Database,
  queue: string,
  which: { failedIds?: readonly string[]; before?: number },
): number {
  const remove = (failedId: string | null) =>
    Number(
      db.sql(
        `DELETE FROM agentq_failed WHERE queue_name = ?1
         AND (?2 IS NULL OR failed_id = ?2) AND (?3 IS NULL OR failed_at < ?3)`,
      ).run(queue, failedId, which.before ?? null).changes,
    );
  return db.write(() =>
    which.failedIds === undefined
      ? remove(null)
      : which.failedIds.reduce((sum, failedId) => sum + remove(failedId), 0)
  );
}

function letter(row: Record<string, unknown>): DeadLetter {
  const raw = row.data as Uint8Array | null;
  const decoded = decodeEnvelope(raw);
  const readable = "data" in decoded;
  return {
    failedId: String(row.failed_id),
    queue: String(row.queue_name),
    id: String(row.message_id),
    // Read as bytes, because Deno truncates text at the first NUL.
    ...unpackReason(Buffer.from(row.reason as Uint8Array).toString("utf8")),
    attempts: Number(row.attempts),
    failedAt: Number(row.failed_at),
    ...(readable ? decoded : { data: null }),
    raw: readable || raw === null ? null : textOf(raw) ?? new TextDecoder().decode(raw),
  };
}
