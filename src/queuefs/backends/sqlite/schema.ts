/**
 * The tables of OpenViking's queue databases, with added columns for leases.
 *
 * The added columns have defaults and OpenViking names the columns that it uses, so each program can open the other's
 * database. When OpenViking marks a row `processing`, a trigger records a new delivery, so that an older lease cannot
 * settle the message.
 *
 * OpenViking uses AUTOINCREMENT, which writes one more page for each message. Databases created here omit it. The
 * order of rows is the same either way, and leases do not depend on row numbers.
 */
import type { DatabaseSync } from "node:sqlite";

const TABLES = `
CREATE TABLE IF NOT EXISTS queue_metadata (
  queue_name TEXT PRIMARY KEY,
  created_at INTEGER DEFAULT (strftime('%s', 'now')),
  last_updated INTEGER DEFAULT (strftime('%s', 'now'))
);
CREATE TABLE IF NOT EXISTS queue_messages (
  id INTEGER PRIMARY KEY,
  queue_name TEXT NOT NULL,
  message_id TEXT NOT NULL,
  data TEXT NOT NULL,
  timestamp INTEGER NOT NULL,
  status TEXT NOT NULL DEFAULT 'pending',
  processing_started_at INTEGER,
  created_at INTEGER DEFAULT (strftime('%s', 'now'))
);
`;

/** Columns to add if they are missing. The oldest OpenViking databases also lack the first two. */
const COLUMNS: Record<string, string> = {
  status: "TEXT NOT NULL DEFAULT 'pending'",
  processing_started_at: "INTEGER",
  // The current delivery. The owner is null if a program without leases took the message.
  agentq_owner: "TEXT",
  agentq_delivery: "INTEGER NOT NULL DEFAULT 0",
  agentq_attempts: "INTEGER NOT NULL DEFAULT 0",
  agentq_granted_boot: "INTEGER",
  agentq_granted_wall: "INTEGER",
  agentq_lease_ms: "INTEGER",
  // When a delayed message is due, in Unix milliseconds.
  agentq_due: "INTEGER",
};

const BESIDE = `
CREATE INDEX IF NOT EXISTS idx_queue_status ON queue_messages(queue_name, status, id);
CREATE INDEX IF NOT EXISTS idx_queue_message_id ON queue_messages(queue_name, message_id);
CREATE INDEX IF NOT EXISTS agentq_delayed ON queue_messages(queue_name, agentq_due)
  WHERE agentq_due IS NOT NULL;
CREATE TABLE IF NOT EXISTS agentq_failed (
  id INTEGER PRIMARY KEY,
  queue_name TEXT NOT NULL,
  failed_id TEXT NOT NULL,
  message_id TEXT NOT NULL,
  data,
  reason TEXT NOT NULL,
  attempts INTEGER NOT NULL,
  failed_at INTEGER NOT NULL,
  UNIQUE (queue_name, failed_id)
);
CREATE TABLE IF NOT EXISTS agentq_identity (id TEXT NOT NULL);
INSERT INTO agentq_identity
  SELECT lower(hex(randomblob(16))) WHERE NOT EXISTS (SELECT 1 FROM agentq_identity);
CREATE TRIGGER IF NOT EXISTS agentq_foreign_delivery
AFTER UPDATE OF status ON queue_messages
WHEN NEW.status = 'processing' AND NEW.agentq_delivery = OLD.agentq_delivery
BEGIN
  UPDATE queue_messages SET agentq_owner = NULL, agentq_delivery = agentq_delivery + 1
  WHERE id = NEW.id;
END;
-- Another program's recovery has returned a retry, whose attempt was already counted.
CREATE TRIGGER IF NOT EXISTS agentq_retry_recovered
AFTER UPDATE OF status ON queue_messages
WHEN OLD.agentq_due IS NOT NULL AND NEW.status = 'pending'
BEGIN
  UPDATE queue_messages SET agentq_due = NULL, agentq_attempts = OLD.agentq_attempts
  WHERE id = NEW.id;
END;
`;

const NEEDED = [
  "queue_metadata",
  "queue_messages",
  "idx_queue_status",
  "idx_queue_message_id",
  "agentq_delayed",
  "agentq_failed",
  "agentq_identity",
  "agentq_foreign_delivery",
  "agentq_retry_recovered",
];

/** True if the schema needs no migration. Read-only. */
export function isCurrent(db: DatabaseSync): boolean {
  const names = new Set(namesFrom(db, "sqlite_master"));
  return NEEDED.every((name) => names.has(name)) && missingColumns(db).length === 0 &&
    hasOrderIndex(db);
}

const QUEUE_TABLES = ["queue_messages", "queue_metadata", "agentq_failed"];

/** True if the database has tables, but none of them is a queue table. */
export function isSomethingElse(db: DatabaseSync): boolean {
  const names = namesFrom(db, "sqlite_master WHERE type = 'table'");
  return names.length > 0 && !QUEUE_TABLES.some((name) => names.includes(name));
}

/**
 * Lists required tables that are missing. Recreating them would make a queue look complete although its messages were
 * lost. A database that agentq has used must have every queue table. Another program's database needs only
 * `queue_messages`, and not even that with `create`. Read-only.
 */
export function missingTables(db: DatabaseSync, create: boolean): string[] {
  const names = new Set(namesFrom(db, "sqlite_master"));
  const ours = names.has("agentq_failed") || !missingColumns(db).includes("agentq_delivery");
  const wanted = ours ? QUEUE_TABLES : create || names.size === 0 ? [] : ["queue_messages"];
  return wanted.filter((name) => !names.has(name));
}

/** Adds the missing parts of the schema, without changing other programs' rows. Call it in a write transaction. */
export function migrate(db: DatabaseSync): void {
  db.exec(TABLES);
  for (const name of missingColumns(db)) {
    db.exec(`ALTER TABLE queue_messages ADD COLUMN ${name} ${COLUMNS[name]}`);
  }
  if (!hasOrderIndex(db)) db.exec("DROP INDEX IF EXISTS idx_queue_status");
  db.exec(BESIDE);
  db.exec(
    `INSERT OR IGNORE INTO queue_metadata (queue_name)
     SELECT DISTINCT queue_name FROM queue_messages WHERE queue_name <> ''`,
  );
}

/** Whether `idx_queue_status`, which finds the next message, exists and covers the expected columns. */
function hasOrderIndex(db: DatabaseSync): boolean {
  const columns = namesFrom(db, "pragma_index_info('idx_queue_status') ORDER BY seqno");
  return columns[0] === "queue_name" && columns[1] === "status";
}

function missingColumns(db: DatabaseSync): string[] {
  const there = new Set(namesFrom(db, "pragma_table_info('queue_messages')"));
  return Object.keys(COLUMNS).filter((name) => !there.has(name));
}

function namesFrom(db: DatabaseSync, source: string): string[] {
  return db.prepare(`SELECT name FROM ${source}`).all().map((row) => String(row.name));
}
