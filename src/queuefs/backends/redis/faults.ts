/** Translates errors from Redis and its client into agentq's errors. */
import type { RedisAddress } from "./address.ts";
import { describeCallError, isUnsent } from "./client-errors.ts";
import { NO_HOST } from "./cluster-nodes.ts";
import { AgentqError, type ErrorCode, isAgentqError } from "../../../errors.ts";
import { clientCertificateRefusal } from "../../../platform/tls-files.ts";
import { quoted } from "../../names.ts";
import { noQueue } from "../shared.ts";

/** Replies which mean that nothing was executed and that a later retry may succeed. */
const LATER = /^(LOADING|MASTERDOWN|CLUSTERDOWN|TRYAGAIN|READONLY|MOVED|ASK|BUSY) ?/;
/** Authentication and ACL errors. The last two alternatives come from a script that runs a forbidden command. */
const DENIED =
  /^(NOAUTH|WRONGPASS|NOPERM|DENIED |ERR invalid password|ERR AUTH|ERR Client sent AUTH|(ERR )?The user executing the script can't|(ERR )?ACL failure in script)/;
const BUSY = {
  words: /^BUSY /,
  hint: "A long script is running on the server. Wait for it to finish, or stop it with " +
    "SCRIPT KILL.",
};
const CODES: readonly [RegExp, ErrorCode][] = [
  [/^(OOM|MISCONF) /, "backend-full"],
  [BUSY.words, "backend-busy"],
  [DENIED, "backend-denied"],
  [LATER, "backend-unreachable"],
  [/^NOREPLICAS /, "backend-unreachable"],
];
/** Hints that replace the error code's default hint. */
const HINTS: readonly [RegExp, string][] = [
  [
    /^NOPERM|The user executing the script can't|ACL failure in script/,
    "Grant the user the commands and keys listed in docs/reference/queues.md (ACL SETUSER), or " +
    "connect as another user.",
  ],
  [BUSY.words, BUSY.hint],
  [
    /^NOREPLICAS/,
    "The server has too few replicas to accept writes (min-replicas-to-write). Check the " +
    "replicas.",
  ],
  [
    /^DENIED /,
    "Run agentq on the server's machine, or set a password (requirepass) or an address " +
    "(bind) on the server.",
  ],
  [
    /^ERR max number of clients/,
    "Raise the server's maxclients, or disconnect idle clients (CLIENT LIST, CLIENT " +
    "KILL, the timeout setting).",
  ],
  [/^LOADING/, "Wait until the server has loaded its data from disk (INFO persistence: loading)."],
  [
    /^MASTERDOWN/,
    "The server is a replica that has lost its master. Check INFO replication, or " +
    "connect to the master.",
  ],
  [
    /^CLUSTERDOWN/,
    "Check CLUSTER INFO and CLUSTER NODES. Every slot needs a node, and a majority of " +
    "masters must be up.",
  ],
  [
    new RegExp(`^${NO_HOST}`),
    "Set cluster-announce-ip (or cluster-announce-hostname) on each node to an address " +
    "that clients can reach.",
  ],
];
const TLS =
  /certificate|CERT_|self[- ]signed|SELF_SIGNED|ERR_TLS|ERR_SSL|alert|UnknownIssuer|NotValidForName/i;

/** Replaces the client's message when the server does not use TLS. */
export const NO_TLS = "no TLS there";

/** Replaces the client's message when the sentinels do not know the master's name. */
export const NO_MASTER = "the sentinels do not know the master ";

/** Follows the client's message when the sentinels are the ones that require a password. */
export const SENTINEL_ERROR = "reported by the sentinels";

/** Configuration mistakes, which a retry cannot fix: the URL does not match the server. */
const MISTAKEN: readonly { words: RegExp; what: string; hint: string }[] = [
  {
    // Matches NO_TLS, and the errors that Bun, Deno and Node report for a reply that is not TLS.
    words:
      /^no TLS there$|wrong.version.number|InvalidContentType|corrupt message|packet length too long|http request/i,
    what: "the server does not use TLS on this port",
    hint: "Use redis:// for a server without TLS, or connect to its TLS port (tls-port).",
  },
  {
    words: /^ERR (DB index is out of range|invalid DB index|SELECT is not allowed)/,
    what: "the server has no database with that number",
    hint: "Use a number below the server's databases setting (usually 16), or omit it.",
  },
  {
    words: /cluster support disabled|unknown command .cluster\b/i,
    what: "the server is not a cluster node",
    hint: "Remove cluster=1. If the server is a sentinel, add sentinel=MASTER.",
  },
  {
    words: /unknown command .evalsha\b/i,
    what: "the server cannot run scripts: it is a sentinel or an unsupported server",
    hint: "If it is a sentinel (usually port 26379), add sentinel=MASTER. Otherwise connect to " +
      "a Redis server.",
  },
  {
    words: new RegExp(`^${NO_MASTER}`),
    what: "",
    hint: "Correct sentinel=MASTER. SENTINEL MASTERS lists the masters that the sentinels monitor.",
  },
  {
    words: /unknown command .sentinel\b/i,
    what: "the server is not a sentinel",
    hint: "Connect to the sentinels (usually port 26379), or remove sentinel=MASTER.",
  },
  {
    words: /^MOVED /,
    what: "the server is a cluster node",
    hint: "Add cluster=1.",
  },
  {
    // The client's errors for a reply that it cannot parse.
    words: /Unknown RESP type|Protocol error, got|please report (this|it)/i,
    what: "the server does not speak the Redis protocol",
    hint: "Check the host and port. Another service is listening there.",
  },
];

/** The message and hint for a call that timed out. */
const LATE = /^no answer within \d+ ms$/;
const LATE_HINT = "Raise the timeout (?timeout=MILLISECONDS), or use smaller batches.";
const LATE_UNKNOWN =
  "The operation may have succeeded, so check the queue before you repeat it. Then " +
  "raise the timeout (?timeout=MILLISECONDS), or use smaller batches.";

/**
 * True if the call was not executed and a retry may succeed soon. `alone` means that there are no other nodes to try,
 * so READONLY and redirections are permanent.
 */
export function isTransient(error: unknown, alone: boolean): boolean {
  if (!(error instanceof Error)) return false;
  if (alone && /^(READONLY|MOVED|ASK) /.test(error.message)) return false;
  return LATER.test(error.message) || isUnsent(error.message);
}

/** True if the server reports that it will be ready soon. Even the first connection attempt waits for that. */
export function isSoon(error: Error): boolean {
  return /^(LOADING|CLUSTERDOWN)\b/.test(error.message);
}

/** True if another connection attempt would fail the same way, as with a wrong password or certificate. */
export function isFinal(error: Error): boolean {
  return isDenied(error) || isTls(error) || MISTAKEN.some(({ words }) => words.test(error.message));
}

function mistakeOf(error: Error, label: string): AgentqError | null {
  const found = MISTAKEN.find(({ words }) => words.test(error.message));
  if (found === undefined) return null;
  return new AgentqError("config-invalid", `${label}: ${found.what || firstLine(error)}`, {
    cause: error,
    hint: found.hint,
  });
}

function isDenied(error: Error): boolean {
  return DENIED.test(error.message);
}

function isTls(error: Error): boolean {
  return TLS.test(`${(error as { code?: unknown }).code ?? ""} ${error.message}`);
}

/** Builds the error for a failed connection attempt. */
export function connectFault(error: Error | null, label: string, timeoutMs: number): AgentqError {
  const fault = (code: ErrorCode, why: string, hint?: string): AgentqError =>
    new AgentqError(code, `${label}: ${why}`, { cause: error ?? undefined, hint });
  if (error === null) return fault("backend-unreachable", `no connection within ${timeoutMs} ms`);
  const mistake = mistakeOf(error, label);
  if (mistake !== null) return mistake;
  const refusal = clientCertificateRefusal(error);
  if (refusal !== null) {
    const hint = "Set the client certificate and its key with ?cert=FILE&key=FILE.";
    return fault("backend-denied", `the TLS handshake failed: ${refusal}`, hint);
  }
  if (isTls(error)) {
    const hint =
      "Check the server's name and certificate, or set its certificate authority with ?ca=FILE.";
    return fault("backend-denied", `the TLS certificate was not accepted: ${error.message}`, hint);
  }
  const why = firstLine(error);
  if (isDenied(error)) {
    const hint = error.message.includes(SENTINEL_ERROR)
      ? "The sentinels have their own password. Set it in AGENTQ_REDIS_SENTINEL_PASSWORD."
      : hintOf(error);
    return fault("backend-denied", why, hint);
  }
  if (BUSY.words.test(error.message)) return fault("backend-busy", why, BUSY.hint);
  if (!/ECONNRESET|EPIPE|clos/i.test(why)) return fault("backend-unreachable", why, hintOf(error));
  const hint = label.startsWith("redis:")
    ? "Check the address. If the server requires TLS, use rediss://."
    : "Check the address, and whether the server has reached maxclients. It cannot report " +
      "that over TLS.";
  return fault("backend-unreachable", why, hint);
}

function hintOf({ message }: Error): string | undefined {
  return HINTS.find(([words]) => words.test(message))?.[1];
}

/**
 * Builds the error for a failed call. An error reply from the server is definite. After a lost connection or a timeout,
 * it is unknown whether a write was executed. `last` is the connection's last error.
 */
export function callFault(
  error: unknown,
  { label, timeoutMs }: Pick<RedisAddress, "label" | "timeoutMs">,
  call: string,
  readOnly: boolean,
  last: Error | null,
): AgentqError {
  if (!(error instanceof Error)) {
    return new AgentqError("backend-error", `${label}: ${String(error)}`);
  }
  const message = firstLine(error);
  const missing = /NOQUEUE(?: (\S+))?/.exec(error.message);
  if (missing) return noQueue(missing[1] ?? call);
  if (error.name === "ReplyError") {
    if (error.message.startsWith("READONLY ")) {
      return onReplica(label, "the server is a read-only replica, so nothing was changed", error);
    }
    const [, policy] = /^EVICTS (\S+)/.exec(error.message) ?? [];
    if (policy !== undefined) return evictingServer(policy, label);
    const mistake = mistakeOf(error, label);
    if (mistake !== null) return mistake;
    const code = CODES.find(([words]) => words.test(error.message))?.[1] ?? "backend-error";
    return new AgentqError(code, `${label}: ${message}`, { cause: error, hint: hintOf(error) });
  }
  return new AgentqError(
    readOnly || isUnsent(message) ? "backend-unreachable" : "backend-outcome-unknown",
    `${label}: ${call}: ${describeCallError(error, last, timeoutMs)}`,
    { cause: error, ...(LATE.test(message) ? { hint: readOnly ? LATE_HINT : LATE_UNKNOWN } : {}) },
  );
}

function evictingServer(policy: string, label: string): AgentqError {
  return new AgentqError(
    "backend-unsupported",
    `${label}: the server evicts any key when memory is low (maxmemory-policy ${policy}), so it could lose messages`,
    {
      hint:
        "Nothing was enqueued. Set maxmemory-policy to noeviction or volatile-lru, or use another server.",
    },
  );
}

/** The error for a call that a replica cannot serve. It is retryable, so that workers wait for a failover. */
function onReplica(label: string, problem: string, cause?: Error): AgentqError {
  const hint = "Connect to the master. If a failover is in progress, try again.";
  return new AgentqError("backend-denied", `${label}: ${problem}`, {
    cause,
    hint,
    retryable: true,
  });
}

/** The error for an empty result from a replica. It proves nothing, because the replica may lag or be disconnected. */
export function nothingOnReplica(label: string): AgentqError {
  return onReplica(
    label,
    "the server is a replica and may be behind, so only the master can confirm " +
      "that something is absent or complete",
  );
}

/** Shortens an error to its first line. Servers put script sources and addresses after it. */
function firstLine(error: Error): string {
  const unreadable = MISTAKEN.at(-1)!;
  if (unreadable.words.test(error.message)) return unreadable.what;
  // Drop the long list of remedies that follows in the protected-mode error.
  const denied = /^DENIED .*?loopback interface\./.exec(error.message);
  if (denied !== null) return denied[0];
  return (error.message.split("\n")[0] ?? "").slice(0, 300) || error.name;
}

/** True if a script failed on a key of the wrong type. */
export function isWrongType(error: unknown): boolean {
  return isAgentqError(error, "backend-error") && /\bWRONGTYPE\b/.test(error.message);
}

/** Readable names for Redis's types. */
const TYPES: Readonly<Record<string, string>> = { zset: "sorted set" };

/** Describes a key of the wrong type. `is` is its actual type, or "" if that is unknown. */
export function ofOtherType(key: string, wanted: string, is: string): string {
  const type = TYPES[wanted] ?? wanted;
  const found = is === "" ? `is not a ${type}` : `is a ${TYPES[is] ?? is}, not a ${type}`;
  return `the key ${quoted(key)} ${found}`;
}

/** The error for a key that has the wrong type. `queue` is "" if the key is the list of all queues. */
export function foreignKey(
  label: string,
  [queue = "", key = "", wanted = "", is = ""]: readonly string[],
  cause?: unknown,
): AgentqError {
  const whose = queue === "" ? "the list of queues" : `the queue ${quoted(queue)}`;
  return new AgentqError("backend-error", `${label}: ${whose}: ${ofOtherType(key, wanted, is)}`, {
    cause,
    hint:
      "Another program created this key, and may keep its jobs there. If that is OpenViking, its version is not supported. " +
      "Give agentq keys of its own with ?prefix=NAME in the address.",
    details: { queue, key },
  });
}

/** True for an error of {@link foreignKey}. */
export function isForeignKey(error: unknown): boolean {
  return isAgentqError(error, "backend-error") && typeof error.details?.key === "string";
}
