/** Adds messages to a queue, and removes waiting ones. */
import { randomUUID } from "node:crypto";
import type { CancelOptions, NewMessage } from "../../contract.ts";
import { checkMessageId } from "../../names.ts";
import { encodeEnvelope } from "../../payload.ts";
import { newStamp } from "../../stamp.ts";
import type { Database } from "./database.ts";
import { bury } from "./dead-letters.ts";
import { requireQueue } from "./queries.ts";
import { dueAfter } from "../shared.ts";

/**
 * Inserts a row only if the queue is registered. Selecting from `queue_metadata` is faster than WHERE EXISTS, which
 * costs as much as the insert itself.
 */
const INSERT =
  `INSERT INTO queue_messages (queue_name, message_id, data, timestamp, status, agentq_due)
  SELECT queue_name, ?2, ?3, ?4, iif(?5 IS NULL, 'pending', 'delayed'), ?5
  FROM queue_metadata WHERE queue_name = ?1`;
const DELETE_WAITING = `DELETE FROM queue_messages INDEXED BY idx_queue_message_id
  WHERE queue_name = ?1 AND message_id = ?2 AND (status = 'pending' OR agentq_due IS NOT NULL)`;
const DELETE_ANY = `DELETE FROM queue_messages INDEXED BY idx_queue_message_id
  WHERE queue_name = ?1 AND message_id = ?2`;
/** The id's newest generation, among the waiting ones unless ?3 is set. */
const NEWEST = `SELECT id, (status = 'pending' OR agentq_due IS NOT NULL) AS waits
  FROM queue_messages INDEXED BY idx_queue_message_id
  WHERE queue_name = ?1 AND message_id = ?2 AND (waits OR ?3) ORDER BY waits DESC, id DESC LIMIT 1`;

const RECORD = "INSERT OR IGNORE INTO queue_metadata (queue_name) VALUES (?1)";

interface Row {
  readonly id: string;
  readonly given: boolean;
  readonly envelope: string;
  readonly due: number | null;
}

/** Enqueues in one transaction. A single message with a generated id needs only one statement. */
export function enqueue(
  db: Database,
  queue: string,
  messages: readonly NewMessage[],
  at: number,
): string[] {
  const rows = messages.map(({ id, data, delayMs }): Row => {
    const name = id === undefined ? randomUUID() : checkMessageId(id);
    return {
      id: name,
      given: id !== undefined,
      envelope: encodeEnvelope(name, data, at, newStamp()),
      due: dueAfter(delayMs, at),
    };
  });
  const seconds = Math.floor(at / 1000);
  const insert = ({ id, envelope, due }: Row) =>
    db.sql(INSERT).run(queue, id, envelope, seconds, due).changes !== 0;
  const [first] = rows;
  if (rows.length === 1 && !first!.given && db.run(() => insert(first!))) return [first!.id];
  db.write(() => {
    requireQueue(db, queue);
    db.sql(RECORD).run(queue); // The queue may have messages but no metadata row yet.
    for (const row of rows) {
      if (row.given) db.sql(DELETE_WAITING).run(queue, row.id);
      insert(row);
    }
  });
  return rows.map(({ id }) => id);
}

/** Removes the id's waiting message and, with `running`, the one being processed. Returns false if there is none. */
export function cancel(
  db: Database,
  queue: string,
  id: string,
  { running, reason }: CancelOptions = {},
): boolean {
  return db.write(() => {
    requireQueue(db, queue);
    const newest = db.sql(NEWEST).get(queue, id, running ? 1 : 0);
    if (newest === undefined) return false;
    if (reason !== undefined) {
      bury(db, Number(newest.id), reason, Date.now(), Boolean(newest.waits));
    }
    db.sql(running ? DELETE_ANY : DELETE_WAITING).run(queue, id);
    return true;
  });
}
