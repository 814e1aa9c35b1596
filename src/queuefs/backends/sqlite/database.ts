/**
 * Opens a connection with a write-ahead log, a sync at every commit (`synchronous=FULL`, since NORMAL can lose commits
 * in a power failure) and a bounded wait for other writers. Transactions begin IMMEDIATE, because a deferred one fails
 * at once, despite the busy timeout, if another writer commits before its first write.
 */
import { closeSync, fsyncSync, mkdirSync, openSync } from "node:fs";
import { dirname } from "node:path";
import { DatabaseSync, type StatementSync } from "node:sqlite";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { absolutePath, danglingLink } from "../../../platform/fs/directory.ts";
import { assertUsableUmask } from "../../../platform/fs/umask.ts";
import { quietly } from "../../../platform/quietly.ts";
import { startWaiting } from "../../../platform/waiting.ts";
import { sqliteFault } from "./faults.ts";
import {
  type FileIdentity,
  identityOf,
  requireNoOrphanedLog,
  requireOneName,
  requireSame,
} from "./database-file.ts";
import { isCurrent, isSomethingElse, migrate, missingTables } from "./schema.ts";

export interface SqliteOptions {
  /** Creates the database if it does not exist. Otherwise a missing database is `backend-missing`. */
  readonly create?: boolean;
  /** How long to wait for another process's transaction, in milliseconds. Defaults to 5000. */
  readonly busyTimeoutMs?: number;
}

/**
 * A connection that caches its prepared statements. Every operation first checks that the path still names the opened
 * file, and throws `identity-changed` if not. An unlinked file would keep answering queries with outdated data.
 */
export interface Database {
  readonly label: string;
  /** A random id, generated when the database is created. A copy has the same id. */
  readonly id: string;
  /** The statement for this SQL text, prepared on first use. */
  sql(text: string): StatementSync;
  /** Runs `work` and translates SQLite errors. Each statement is its own transaction. */
  run<T>(work: () => T): T;
  /** Runs `work` in one write transaction. */
  write<T>(work: () => T): T;
  /** Runs `work` on one snapshot. */
  read<T>(work: () => T): T;
  close(): void;
}

/** Opens `file`; creates or completes the tables where needed. Throws `backend-…`. */
export function openDatabase(file: string, options: SqliteOptions = {}): Database {
  const path = absolutePath(file);
  const label = `sqlite:${file}`;
  const busyTimeoutMs = options.busyTimeoutMs ?? 5000;
  let identity: FileIdentity | null;
  let db: DatabaseSync | undefined;
  let id: string;
  try {
    requireNoOrphanedLog(path, options.create ?? false);
    const isNew = identityOf(path) === null;
    if (isNew) {
      requireMayCreate(path, options.create ?? false);
      assertUsableUmask(path);
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      makePrivate(path);
    }
    identity = identityOf(path);
    requireOneName(path);
    db = new DatabaseSync(path);
    configure(db, label, busyTimeoutMs, options.create ?? false);
    // Make the new directory entry durable. SQLite syncs the directory only for journals.
    if (isNew) syncDirectory(dirname(path));
    if (identity === null) throw new AgentqError("backend-missing", `there is no database ${path}`);
    requireSame(path, identity);
    id = String(db.prepare("SELECT id FROM agentq_identity").get()?.id ?? "");
  } catch (error) {
    // Diagnose before closing the database. Closing frees descriptors, which would hide EMFILE.
    const fault = openFault(error, label, path);
    db?.close();
    throw fault;
  }
  return connection(db, { label, id }, path, identity, createBusyRetry(label, busyTimeoutMs));
}

/** Throws `backend-missing` if the path is a broken link or `create` is false. */
function requireMayCreate(path: string, create: boolean): void {
  const dangling = danglingLink(path);
  if (dangling !== null) {
    const { link, target } = dangling;
    throw new AgentqError(
      "backend-missing",
      `${link} is a symbolic link to ${target}, which does not exist`,
      {
        hint: "Fix or remove the link. agentq does not create a database through a broken link.",
      },
    );
  }
  if (!create) throw new AgentqError("backend-missing", `there is no database ${path}`);
}

function configure(db: DatabaseSync, label: string, busyTimeoutMs: number, create: boolean): void {
  const retryWhileBusy = createBusyRetry(label, busyTimeoutMs);
  db.exec(`PRAGMA busy_timeout = ${Math.max(0, Math.trunc(Math.min(busyTimeoutMs, PART_MS)))}`);
  if (retryWhileBusy(() => isSomethingElse(db))) {
    throw new AgentqError("backend-unsupported", `${label} is not a queue database`, {
      hint: "Choose another file. agentq needs a separate database for its queues.",
    });
  }
  retryWhileBusy(() => db.exec("PRAGMA journal_mode = WAL"));
  db.exec("PRAGMA synchronous = FULL");
  db.exec("PRAGMA fullfsync = ON");
  if (retryWhileBusy(() => isCurrent(db))) return;
  const missing = missingTables(db, create);
  if (missing.length > 0) {
    throw new AgentqError("backend-corrupt", `${label} is missing the table ${missing.join(", ")}`);
  }
  if (!create && db.prepare("SELECT count(*) AS n FROM sqlite_master").get()?.n === 0) {
    throw new AgentqError("backend-missing", `${label} is empty`);
  }
  retryWhileBusy(() => db.exec("BEGIN IMMEDIATE"));
  try {
    migrate(db);
    db.exec("COMMIT");
  } catch (error) {
    rollback(db);
    throw error;
  }
}

function connection(
  db: DatabaseSync,
  { label, id }: Pick<Database, "label" | "id">,
  path: string,
  identity: FileIdentity,
  retryWhileBusy: BusyRetry,
): Database {
  const statements = new Map<string, StatementSync>();
  // The log exists for as long as the connection is open.
  const log = identityOf(`${path}-wal`);
  const sql = (text: string) => {
    let statement = statements.get(text);
    if (statement === undefined) statements.set(text, statement = db.prepare(text));
    return statement;
  };
  let inTransaction = false;
  const run = <T>(work: () => T): T => {
    try {
      if (inTransaction) return work();
      requireSame(path, identity, log);
      return retryWhileBusy(work);
    } catch (error) {
      throw sqliteFault(error, label, path);
    }
  };
  const transaction = <T>(begin: string, work: () => T): T => {
    let begun = false;
    try {
      retryWhileBusy(() => sql(begin).run());
      begun = inTransaction = true;
      requireSame(path, identity, log); // Check only after the wait for the lock.
      const result = work();
      sql("COMMIT").run();
      return result;
    } catch (error) {
      if (begun) rollback(db);
      throw sqliteFault(error, label, path);
    } finally {
      inTransaction = false;
    }
  };
  return {
    label,
    id,
    sql,
    run,
    write: (work) => transaction("BEGIN IMMEDIATE", work),
    read: (work) => transaction("BEGIN", work),
    close: () => {
      statements.clear();
      db.close();
    },
  };
}

/** SQLite may have rolled back already, as it does when the disk is full. */
function rollback(db: DatabaseSync): void {
  quietly(() => db.exec("ROLLBACK"));
}

/** Retries `work` while another process holds the lock, up to the busy timeout. A busy attempt changes nothing. */
type BusyRetry = <T>(work: () => T) => T;

/** SQLite's own wait is silent, so it is split into parts of this length and progress is reported between them. */
const PART_MS = 1000;
const NAP_MS = 10;

function createBusyRetry(label: string, busyTimeoutMs: number): BusyRetry {
  return (work) => {
    const began = performance.now();
    const waiting = startWaiting();
    const isOver = () => performance.now() - began >= busyTimeoutMs - NAP_MS;
    try {
      for (;;) {
        try {
          return work();
        } catch (error) {
          if (!isBusy(error) || isOver()) throw error;
          waiting.still(() => `waiting for the lock on ${label}`);
          // Switching to WAL mode ignores the busy timeout, so sleep before retrying.
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, NAP_MS);
        }
      }
    } finally {
      waiting.over();
    }
  };
}

function isBusy(error: unknown): boolean {
  return !(error instanceof AgentqError) && isAgentqError(sqliteFault(error, ""), "backend-busy");
}

/**
 * Creates the empty file with mode 0600, because SQLite would make it world-readable. The log and the shared-memory
 * file inherit the database's mode.
 */
function makePrivate(path: string): void {
  try {
    closeSync(openSync(path, "wx", 0o600));
  } catch (error) {
    if ((error as { code?: unknown }).code !== "EEXIST") throw error; // Another process was faster.
  }
}

function syncDirectory(directory: string): void {
  const fd = openSync(directory, "r");
  try {
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

function openFault(error: unknown, label: string, path: string): unknown {
  const fault = sqliteFault(error, label, path);
  const { code } = error as { code?: unknown };
  if (fault instanceof AgentqError || typeof code !== "string") return fault;
  return new AgentqError("io-error", `${path}: ${(error as Error).message}`, {
    cause: error,
    details: { path, errno: code },
  });
}
