/**
 * The one error type of agentq and the table of every code it can carry.
 *
 * An error is raised where its cause is known, travels upward unchanged, and is printed once, in
 * `cli/`. Codes are stable: scripts match on them (`--json` prints `{"error":{"code",…}}`).
 */
import { callerFlags } from "./advice/spell.ts";
import { type Advice, spellAdvice } from "./advice/text.ts";
import { GENERAL_ERRORS } from "./errors/general.ts";
import { STORE_ERRORS } from "./errors/store.ts";
import { REPOSITORY_ERRORS } from "./errors/repository.ts";
import { LANDING_ERRORS } from "./errors/landing.ts";
import { JOB_QUEUE_ERRORS } from "./errors/job-queues.ts";
import { ORIGIN_ERRORS } from "./errors/origin.ts";
import type { ErrorKind } from "./errors/kind.ts";

export type { ErrorKind };

/** Every error code. */
export const ERROR_KINDS = {
  ...GENERAL_ERRORS,
  ...STORE_ERRORS,
  ...REPOSITORY_ERRORS,
  ...LANDING_ERRORS,
  ...JOB_QUEUE_ERRORS,
  ...ORIGIN_ERRORS,
} as const satisfies Record<string, ErrorKind>;

/** A stable error code, a key of {@link ERROR_KINDS}. */
export type ErrorCode = keyof typeof ERROR_KINDS;

/** The options of an {@link AgentqError}. */
export interface AgentqErrorOptions {
  /** Replaces the code's default hint. */
  hint?: string;
  /** The commands in `hint` that are yet to be spelled with the flags of the call. */
  commands?: Advice["commands"];
  retryable?: boolean;
  cause?: unknown;
  /** Facts for `--json`: errno, path, ref, commit. Never secrets. */
  details?: Record<string, unknown>;
}

/** Hints for system errors. They are more specific than the default hint of `io-error`. */
const ERRNO_HINTS: Readonly<Record<string, string>> = {
  ENOSPC: "The disk is full: free some space (df -h) or inodes (df -i) and run the command again.",
  EDQUOT: "The disk quota is exceeded: free some space and run the command again.",
  EROFS:
    "The file system is read-only: remount it or use another directory. In a sandbox, use agentq's MCP tools, or ask the user to run this command or to allow writes there.",
  EACCES: "Check who owns the directory and its permissions.",
  EPERM: "Check who owns the directory and its permissions.",
  EMFILE: "Too many open files: raise the limit (ulimit -n) or run fewer commands at once.",
  ENFILE: "The system has too many open files: try again later.",
  ENOTDIR: "A part of that path is a file, not a directory: correct the path.",
  EFBIG: "The file is too large: check ulimit -f and the file system's maximum file size.",
  EBUSY: "The path is a mount point or is in use: unmount it (umount) and run the command again.",
  ELOOP: "The symbolic links in that path form a loop: fix them or use another path.",
  ENAMETOOLONG: "Use a shorter path.",
  EIO: "The disk reported an error: check its health before you continue.",
};

function hintOfErrno(code: ErrorCode, options: AgentqErrorOptions): string | undefined {
  if (code !== "io-error") return undefined;
  const errno = options.details?.errno ?? (options.cause as { code?: unknown } | null)?.code;
  return typeof errno === "string" ? ERRNO_HINTS[errno] : undefined;
}

/**
 * The error that every layer throws. It has a stable code, a message and a hint.
 *
 * @example
 * ```ts
 * import { AgentqError } from "agentq";
 *
 * throw new AgentqError("usage", "no branch was given", { hint: "Pass --branch." });
 * ```
 */
export class AgentqError extends Error {
  override readonly name = "AgentqError";
  readonly code: ErrorCode;
  readonly hint: string;
  readonly retryable: boolean;
  readonly details: Record<string, unknown> | undefined;
  readonly #advice: Advice;

  constructor(code: ErrorCode, message: string, options: AgentqErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    const kind: ErrorKind = ERROR_KINDS[code];
    this.code = code;
    const text = options.hint ?? hintOfErrno(code, options);
    const { commands = [] } = text === undefined ? kind : options;
    this.#advice = { text: text ?? kind.hint, commands };
    this.hint = spellAdvice(this.#advice, callerFlags());
    this.retryable = options.retryable ?? kind.retryable ?? false;
    this.details = options.details;
  }

  /** The hint for a reader other than the caller, such as the submitter of a ticket that failed here. */
  get advice(): Advice {
    return this.#advice;
  }

  /** The process exit code. For a signal it is 130, because only `cli/` knows which signal it was. */
  get exitCode(): number {
    const { exit = 2 } = ERROR_KINDS[this.code] as ErrorKind;
    return exit === "signal" ? 130 : exit;
  }

  /** The `error` object that `--json` prints. */
  toJSON(): Record<string, unknown> {
    return {
      code: this.code,
      message: this.message,
      hint: this.hint,
      ...(this.retryable ? { retryable: true } : {}),
      ...(this.details ? { details: this.details } : {}),
    };
  }
}

/**
 * Whether `error` is an {@link AgentqError}, with one of `codes` if any are given.
 *
 * @example
 * ```ts
 * import { isAgentqError, openRepository } from "agentq";
 *
 * try {
 *   openRepository("/tmp");
 * } catch (error) {
 *   if (!isAgentqError(error, "not-a-repository")) throw error;
 *   console.error(error.hint);
 * }
 * ```
 */
export function isAgentqError(error: unknown, ...codes: ErrorCode[]): error is AgentqError {
  return error instanceof AgentqError && (codes.length === 0 || codes.includes(error.code));
}

/** What `work` returns, or `fallback` if it throws an {@link AgentqError}, with one of `codes` if any are given. */
export function orElse<T>(fallback: T, work: () => T, ...codes: ErrorCode[]): T {
  try {
    return work();
  } catch (error) {
    if (!isAgentqError(error, ...codes)) throw error;
    return fallback;
  }
}

/** Ignores every error. It is for work that nothing depends on, such as writing a cache or removing leftovers. */
export function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
