/**
 * Rate limits. All requests to one origin share a not-before time, and nothing is sent until it has passed.
 *
 *   request ── rate limited ──▶ not-before = Retry-After, or a backoff of 1 s to 60 s
 *                                 ├─ within the command's deadline ──▶ wait, then send the request again
 *                                 └─ after it ──▶ fail, as do later requests until then
 *
 * Pushes are sent again too. The server did not process the first attempt, and a push is a compare-and-swap,
 * so it cannot take effect twice. repeated-push.ts has the exceptions.
 */
import { AgentqError } from "../../../errors.ts";
import { type Clock, systemClock, throwIfAborted } from "../../../platform/clock.ts";
import { MAX_PAUSE, retryAfterMs } from "./again.ts";
import { classifyAnswer, type Temporary } from "./temporary.ts";

/** How long a command waits for an origin that limits its rate. */
export interface RateLimitOptions {
  /** Milliseconds from opening the origin, or `Infinity`. After that, only pauses of up to 10 s are waited for. */
  readonly waitMs: number;
  /** Ends the waiting early. It also covers requests that have no signal, such as the release of a lease. */
  readonly signal?: AbortSignal | undefined;
  /** Receives the length of each pause in milliseconds, whether or not it is waited for. */
  readonly onPause?: (ms: number) => void;
}

export interface RepeatRules {
  /** The request fails instead of waiting. Later requests still wait. */
  readonly isDeferrable?: boolean | undefined;
  /** Runs between a pause and the request. If it throws, the request is not sent. */
  readonly afterPause?: () => Promise<void>;
}

export interface RateLimiter {
  /** Runs `request` as soon as the origin allows it, and repeats it while it is rate limited. */
  run<T>(request: () => Promise<T>, signal?: AbortSignal, rules?: RepeatRules): Promise<T>;
  /** See `Origin.sinceRateLimit`. */
  sinceRateLimit(): number;
  /** Makes waiting requests fail. */
  close(): void;
}

const FIRST_BACKOFF_MS = 1000;
const MAX_BACKOFF_MS = 60_000;
/** The most that is added to a `Retry-After`. */
const JITTER_MS = 2000;

export function createRateLimiter(
  { waitMs, signal: command, onPause }: RateLimitOptions = { waitMs: 0 },
  note?: (text: string) => void,
  clock: Clock = systemClock,
): RateLimiter {
  const deadline = clock.monotonic() + waitMs;
  const closed = new AbortController();
  let limit: { readonly notBefore: number; readonly error: AgentqError } | null = null;
  /** The caller repeats a deferred request, so its backoff has to outlast one `run`. */
  let deferredBackoff = FIRST_BACKOFF_MS;
  const sinceRateLimit = (): number =>
    Math.max(0, clock.monotonic() - (limit?.notBefore ?? -Infinity));
  const mayWaitUntil = (time: number) =>
    time <= deadline && !command?.aborted && !closed.signal.aborted;

  async function untilAllowed(signal: AbortSignal | undefined): Promise<void> {
    for (let left; limit !== null && (left = limit.notBefore - clock.monotonic()) > 0;) {
      const { notBefore, error } = limit;
      const isAllowed = mayWaitUntil(notBefore);
      if (!isAllowed && left > MAX_PAUSE) throw withTimeLeft(error, left);
      const signals = [signal, closed.signal, isAllowed ? command : undefined];
      try {
        await clock.sleep(left, AbortSignal.any(signals.filter((one) => one !== undefined)));
      } catch {
        throwIfAborted(signal);
        throw withTimeLeft(error, notBefore - clock.monotonic());
      }
    }
  }

  return {
    async run(request, signal, { isDeferrable, afterPause } = {}) {
      const first = isDeferrable ? deferredBackoff : FIRST_BACKOFF_MS;
      for (let backoff = first;; backoff = doubled(backoff)) {
        while (limit !== null && limit.notBefore > clock.monotonic()) {
          if (isDeferrable) throw withTimeLeft(limit.error, limit.notBefore - clock.monotonic());
          await untilAllowed(signal);
          await afterPause?.();
        }
        try {
          const response = await request();
          if (isDeferrable) deferredBackoff = FIRST_BACKOFF_MS;
          return response;
        } catch (error) {
          if (!isRateLimit(error)) throw error;
          const asked = retryAfterMs(error);
          // The jitter keeps agents that were refused together from returning together.
          const pause = asked || backoff * (1 - clock.random() / 4);
          onPause?.(pause);
          const earliest = clock.monotonic() + pause;
          const waits = mayWaitUntil(earliest);
          const room = asked && waits ? Math.min(asked, JITTER_MS, deadline - earliest) : 0;
          const notBefore = earliest + room * clock.random();
          if ((waits || asked) && notBefore > (limit?.notBefore ?? 0)) limit = { notBefore, error };
          if (!waits) throw error;
          const reason = error.message.replace(/\s+/g, " ").replace(/\.$/, "").slice(0, 500);
          note?.(`${reason}; retrying in ${Math.ceil(pause / 1000)} s`);
          if (isDeferrable) {
            deferredBackoff = doubled(backoff);
            throw error;
          }
        }
      }
    },
    sinceRateLimit,
    close: () => closed.abort(),
  };
}

const doubled = (backoff: number): number => Math.min(2 * backoff, MAX_BACKOFF_MS);

/** True for HTTP 429, for any response with a `Retry-After` in the future, and for a temporary refusal. */
export function isRateLimit(error: unknown): error is AgentqError {
  return error instanceof AgentqError &&
    (error.details?.status === 429 || error.details?.rateLimited === true || !!retryAfterMs(error));
}

function withTimeLeft(error: AgentqError, ms: number): AgentqError {
  const { code, message, hint, retryable } = error;
  const details = { ...error.details, retryAfter: Math.max(0, Math.ceil(ms / 1000)) };
  return new AgentqError(code, message, { cause: error, hint, retryable, details });
}

/** The hint for a rate limit that was not waited for. */
export function rateLimitHint(seconds: number | null = null): string {
  const when = seconds ? `in ${seconds} s` : "later";
  return `The server is limiting requests. Try again ${when}. With submit or wait, a longer --wait-timeout waits for it.`;
}

/** Returns a retryable error if one of the host's own `lines` says that its refusal is temporary. */
export function temporaryRefusal(
  name: string,
  lines: readonly string[],
  details: Record<string, unknown>,
): AgentqError | null {
  const temporary = classifyAnswer({ messages: lines });
  return temporary && temporaryError(name, temporary, details);
}

/** The retryable error for a rate limit or a failure that came without an HTTP status. */
export function temporaryError(
  name: string,
  { kind, words }: Temporary,
  details: Record<string, unknown>,
): AgentqError {
  const said = JSON.stringify(words.slice(0, 300));
  if (kind !== "rate-limit") {
    return new AgentqError("server-error", `${name} failed: ${said}.`, {
      details: { ...details, hostFailed: true },
    });
  }
  const message = `${name} refused the request for now (rate limit): ${said}.`;
  return new AgentqError("server-error", message, {
    hint: rateLimitHint(),
    details: { ...details, rateLimited: true },
  });
}
