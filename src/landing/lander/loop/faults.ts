/** Classifies why a ticket's checks could not be run, which decides whether it is refused. */
import { AgentqError, type ErrorCode, isAgentqError } from "../../../errors.ts";
import { shell } from "../../../platform/process/shell.ts";
import type { Oid } from "../../../git/types.ts";

/**
 * - `ticket`: no machine can check it (unsafe paths, files too large). It is refused at once.
 * - `machine`: this machine cannot work (disk full, no permission, a defect in agentq). The ticket is not affected.
 * - `origin`: the origin is unreachable, or its chains or branch configuration are broken.
 * - `unclear`: it could be either (a broken sandbox). The failure is counted.
 */
export type Fault = "ticket" | "machine" | "origin" | "unclear";

const BY_CODE: Partial<Record<ErrorCode, Fault>> = {
  "unsafe-path": "ticket",
  "object-too-large": "ticket",
  "internal": "machine",
  "io-error": "machine",
  "signing-failed": "machine",
  "durability-unavailable": "machine",
  "index-locked": "machine",
  "worktree-busy": "machine",
  "worktree-foreign": "machine",
  "repository-unsupported": "machine",
  "config-invalid": "machine",
  "corrupt-chain": "origin",
  "chain-unsupported": "origin",
  "pins-invalid": "origin",
  "branch-rewound": "origin",
  "origin-stuck": "origin",
  "push-refused": "origin",
  // An origin accepts a ticket only with all its objects, so a missing one is not the ticket's fault.
  "object-missing": "origin",
  "auth-required": "origin",
  "forbidden": "origin",
  "origin-not-found": "origin",
  "host-key-unknown": "origin",
  "host-key-changed": "origin",
  "ssh-command-missing": "machine",
  "url-unsupported": "origin",
  "protocol-error": "origin",
  "server-error": "origin",
  "host-error": "origin",
  "host-settings": "origin",
  "host-unsupported": "origin",
  "tls-error": "origin",
  "push-too-large": "origin",
};

/** System errors caused by the data being written, not by the machine. */
const ERRNO_OF_TICKET = new Set(["ENAMETOOLONG", "ELOOP", "EILSEQ", "EINVAL"]);

/** Errors from starting a program on a machine that is short of resources. */
const ERRNO_OF_SHORTAGE = new Set(["EAGAIN", "ENOMEM", "EMFILE", "ENFILE"]);

/** Whether a file name is valid, but this machine's disk cannot hold it. */
export const isDiskLimit = (error: unknown): error is AgentqError =>
  isAgentqError(error, "path-not-representable") ||
  isAgentqError(error, "unsafe-path") && error.details?.collidesWith !== undefined;

/** @param commits the commits that the ticket names */
export function faultOf(error: unknown, commits: readonly (Oid | undefined)[] = []): Fault {
  // No lander can fetch a candidate that the origin lacks. It is only counted, since a replica may lag.
  const absent = isAgentqError(error, "object-missing") && error.details?.absent;
  if (absent && commits.includes(absent as Oid)) {
    return "unclear";
  }
  // Other tickets may not need the object that this one's merge lacks.
  if (isAgentqError(error, "object-missing") && error.details?.inMerge) return "unclear";
  if (isAgentqError(error, "repository-corrupt") && error.details?.landerRepository) {
    return "machine";
  }
  if (isDiskLimit(error)) return "unclear";
  const errno = errnoOf(error);
  if (error instanceof AgentqError && error.code === "command-not-started") {
    return isMachineFault(error, errno) ? "machine" : "unclear";
  }
  if (errno !== null && ERRNO_OF_TICKET.has(errno)) return "unclear";
  if (error instanceof AgentqError) {
    const known = BY_CODE[error.code];
    if (known) return known;
    if (error.retryable) return "origin";
    return "unclear";
  }
  return "machine";
}

/**
 * A lack of resources or of `sh` is the machine's fault. A command line that is too long (E2BIG) is the
 * ticket's. A missing sandbox is handled elsewhere.
 */
function isMachineFault(error: AgentqError, errno: string | null): boolean {
  if (errno === null || errno === "E2BIG") return false;
  return ERRNO_OF_SHORTAGE.has(errno) || error.details?.program === shell();
}

function errnoOf(error: unknown): string | null {
  for (let at = error; at instanceof Error; at = at.cause) {
    const { code } = at as { code?: unknown };
    if (typeof code === "string" && /^E[A-Z0-9]+$/.test(code)) return code;
    const details = (at as { details?: { errno?: unknown } }).details;
    if (typeof details?.errno === "string") return details.errno;
  }
  return null;
}
