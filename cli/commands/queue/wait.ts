/** `queue wait|recover`. */
import { isAgentqError } from "../../../src/errors.ts";
import { systemClock, unlessAborted } from "../../../src/platform/clock.ts";
import { startWaiting } from "../../../src/platform/waiting.ts";
import { assertNoDeadLetters, timedOut, waitComplete } from "../../../src/queuefs/completion.ts";
import { openBackend } from "../../../src/queuefs/open.ts";
import type { CommandModule } from "../../args/spec.ts";
import { milliseconds, onQueue, queuesOf, withBackend } from "./common.ts";
import { statusDocument } from "./queues.ts";

type Run = CommandModule["run"];

export const wait: Run = (context, [name], flags) => {
  const startedAt = performance.now();
  const timeoutMs = milliseconds(flags, "timeout");
  const queues = queuesOf(name!);
  return withBackend(context, flags, async (backend) => {
    await waitComplete(backend, queues, {
      timeoutMs,
      startedAt,
      signal: context.signal,
      onProgress: (counts) => {
        const parts = [...counts].map(([queue, { pending, processing }]) =>
          `${queue}: ${pending} pending, ${processing} processing`
        );
        context.progress.update(parts.join("; "));
      },
      onFault: ({ message }) => context.progress.update(`${name}: still waiting: ${message}`),
    });
    if (flags["fail-on-dead-letters"]) {
      for (const queue of queues) await assertNoDeadLetters(backend, queue);
    }
    context.print(
      statusDocument({ pending: 0, processing: 0 }),
      () => queues.map((queue) => `${queue} is complete`).join("\n"),
    );
    return 0;
  }, { queue: name, open: openWithin(timeoutMs, context.signal) });
};

/** How long one call may wait for a database lock. The wait blocks the process, including timers and signals. */
const BUSY_MS = 200;
/** How long to keep trying to open a busy database. */
const OPEN_RETRY_MS = 5000;
/** The minimum time allowed for opening the backend, however short the timeout is. */
const LEAST_MS = 1000;

/** Returns an `openBackend` that gives up when the timeout expires (`wait-timeout`) or the signal aborts. */
function openWithin(timeoutMs: number | undefined, signal: AbortSignal): typeof openBackend {
  return async (url, options) => {
    const over = new AbortController();
    const timer = timeoutMs === undefined ? undefined : setTimeout(
      () => over.abort(timedOut(timeoutMs, null, null)),
      Math.min(Math.max(timeoutMs, LEAST_MS), 0x7fffffff),
    );
    const ending = AbortSignal.any([signal, over.signal]);
    const retryUntil = performance.now() + OPEN_RETRY_MS;
    const waiting = startWaiting();
    try {
      for (;;) {
        const opening = openBackend(url, { ...options, busyTimeoutMs: BUSY_MS });
        try {
          return await unlessAborted(opening, ending);
        } catch (error) {
          if (ending.aborted) void opening.then((backend) => backend.close()).catch(() => {});
          if (!isAgentqError(error, "backend-busy") || performance.now() >= retryUntil) throw error;
          waiting.still(() => error.message);
          await systemClock.sleep(BUSY_MS / 4, ending);
        }
      }
    } finally {
      waiting.over();
      clearTimeout(timer);
    }
  };
}

export const recover: Run = onQueue(async (backend, context, [name], flags) => {
  const staleMs = milliseconds(flags, "stale");
  const { signal } = context;
  const recovered = await backend.recover(name!, { signal, staleMs });
  if (recovered.length === 0) signal.throwIfAborted();
  context.print(
    {
      schema: "agentq.queue-recover/1",
      queue: name,
      recovered: recovered.length,
      messages: recovered.map(({ id, why, outcome }) => ({ id, why, outcome })),
    },
    () => String(recovered.length),
  );
});
