/** Translates SQLite's result codes into agentq's errors. */
import { AgentqError, type ErrorCode } from "../../../errors.ts";
import { isDiskFull, whyNotOpened } from "./database-file.ts";
import { whyDenied } from "./permissions.ts";

interface Fault {
  readonly codes: readonly number[];
  readonly words: RegExp;
  readonly code: ErrorCode;
}

const IO_ERROR: Fault = { codes: [10], words: /disk I\/O error/, code: "backend-error" };

/** Primary result codes, and SQLite's messages for them in case the runtime (Deno) reports no code. */
const FAULTS: readonly Fault[] = [
  {
    codes: [5, 6],
    words: /database (table )?is locked|database schema is locked/,
    code: "backend-busy",
  },
  { codes: [13], words: /database or disk is full/, code: "backend-full" },
  {
    codes: [11, 26],
    words: /malformed|file is not a database|malformed database schema|no such (table|column)/,
    code: "backend-corrupt",
  },
  {
    codes: [3, 8, 14, 23],
    words: /readonly database|access permission denied|unable to open database|not authorized/,
    code: "backend-denied",
  },
  IO_ERROR,
];

/** SQLITE_NOMEM and SQLITE_TOOBIG. A runtime that fails to copy a value reports the first without a code. */
const TOO_LARGE = /^out of memory|^string or blob too big/i;

const CAN_NOT_OPEN = { code: 14, words: /unable to open database/ };

/**
 * Translates an error from `node:sqlite`. Any other error is returned unchanged.
 * @param path the database's path, used to diagnose why it could not be opened
 */
export function sqliteFault(error: unknown, label: string, path?: string): unknown {
  if (!(error instanceof Error)) return error;
  if (TOO_LARGE.test(error.message) && !(error instanceof AgentqError)) {
    return new AgentqError("limit-exceeded", `${label}: ${error.message}`, {
      cause: error,
      hint: "Give the command more memory, or keep the data in a file and enqueue its path.",
      details: { backend: label },
    });
  }
  const { code, errcode } = error as { code?: unknown; errcode?: unknown };
  if (code !== "ERR_SQLITE_ERROR" && typeof errcode !== "number") return error;
  const primary = typeof errcode === "number" ? errcode & 0xff : -1;
  // Match on the message if the runtime gives no code, or if the code is the generic SQLITE_ERROR (1).
  const byMessage = primary === -1 || primary === 1;
  const fault = FAULTS.find(({ codes, words }) =>
    codes.includes(primary) || (byMessage && words.test(error.message))
  );
  const notOpened = primary === CAN_NOT_OPEN.code || CAN_NOT_OPEN.words.test(error.message);
  const why = notOpened && path !== undefined ? whyNotOpened(path, error) : null;
  if (path !== undefined && (why ?? fault)?.code === "backend-denied") {
    const denied = whyDenied(path, label, error);
    if (denied !== null) return denied;
  }
  if (why !== null) return why;
  // SQLite reports an I/O error when the disk has no room for the shared-memory file.
  const full = fault === IO_ERROR && path !== undefined && isDiskFull(path);
  const said = full ? `${error.message}: the disk is full` : error.message;
  const kind = full ? "backend-full" : fault?.code ?? "backend-error";
  return new AgentqError(kind, `${label}: ${said}`, {
    cause: error,
    details: { backend: label, ...(primary >= 0 ? { sqlite: primary } : {}) },
  });
}
