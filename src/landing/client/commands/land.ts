/** `land`: lands the queued tickets, then stops, or keeps going with `watch`. */
import * as z from "zod/mini";
import type { Snapshot } from "../../queue/chain/snapshot.ts";
import { stateOf } from "../../clone/outbox/state.ts";
import { systemClock } from "../../../platform/clock.ts";
import { documentOfResult } from "../../reports/documents/documents.ts";
import { type LandEnd, landQueue } from "../../lander/loop/land-queue.ts";
import { openOutbox } from "../../clone/outbox/submissions.ts";
import type { FlushDocument, ResultDocument } from "../../reports/documents/schemas.ts";
import { type Context, type OriginUse, toAgentqError } from "../call/context.ts";
import { landerOptionsOf } from "../call/lander-setup.ts";
import { type Call, callback, flag, integer, landerOptions, text } from "../call/options.ts";
import { deliverOutbox } from "../submission/deliver/saved.ts";
import {
  callerOf,
  type LandingSession,
  openSession,
  outboxOrNull,
  withNewSnapshot,
} from "../call/session.ts";
import { assertNotRewound } from "../submission/admit/rewound.ts";
import { requeueReady } from "../submission/sharing/ready.ts";
import { withStepOfNew } from "../submission/conclude/step.ts";
import { describeProcess } from "../../queue/chain/process-name.ts";
import type { Repository } from "../../../git/repository/repository.ts";

export const OPTIONS = z.object({
  ...landerOptions.shape,
  watch: flag,
  max: z.optional(integer(1)),
  /** Also queues the open pull requests that have this label, and comments on them. */
  label: z.optional(text.check(z.minLength(1))),
  /** Receives the reason why landing stopped. */
  onEnd: callback<(end: LandEnd) => void>(),
});

/** With `watch`, only this many of the newest results are returned. `onResult` receives all. */
const MAX_WATCHED = 1000;

export function originUse(
  { watch }: z.output<typeof OPTIONS>,
  clone: () => Repository | null,
): OriginUse {
  // In a full clone, only the lander fetches the tip, because it also records a shallow origin's boundary.
  const isFull = clone()?.shallow.size === 0;
  return {
    rateLimitWaitMs: watch ? Infinity : 3_600_000,
    needsTip: isFull ? undefined : "for-lander",
  };
}

export async function run(
  context: Call<ResultDocument | FlushDocument>,
  options: z.output<typeof OPTIONS>,
): Promise<ResultDocument[]> {
  const submissions = await outboxOrNull(context);
  const listed = await submissions?.list({ undelivered: true });
  const session = await openSession(context);
  if (session.snapshot.unacked === 0) await assertNotRewound(context, session);
  const { snapshot, failed } = submissions
    ? await deliverOutbox(context, session, submissions, { listed })
    : { snapshot: session.snapshot, failed: [] };
  if (snapshot.tip === null && snapshot.unacked === 0) {
    const branch = JSON.stringify(session.queue.names.branchName);
    context.progress.line(`the origin has no branch ${branch} yet, and nothing is queued for it`);
  }
  if (failed.length > 0) {
    await context.report({ schema: "agentq.flush/1", delivered: [], kept: failed });
  }
  const { watch, max, label } = options;
  const runsChecks = options.jobs !== 0;
  const results: ResultDocument[] = [];
  const failures: unknown[] = [];
  let reported: Promise<unknown> | undefined;
  const lander: Parameters<typeof landQueue>[2] = {
    ...landerOptionsOf(context, { ...options, noDetach: true }, session),
    watch,
    ...(watch && { beforeTurn: keepQueueing(context, session, runsChecks) }),
    ...(max !== undefined && { max }),
    onResult: (entry) => {
      const document = withStepOfNew(
        context,
        session.queue,
        documentOfResult(entry),
        entry.message,
      );
      if (results.push(document) > MAX_WATCHED && watch) results.shift();
      // The lander does not wait for the listener. Its first error is thrown at the end.
      const report = context.report(document).catch((error) => void (failures[0] ??= error));
      reported = Promise.all([reported, report]).then(() => {});
    },
  };
  const landing = label === undefined
    ? landAndRequeue(context, { ...session, snapshot }, lander, results, runsChecks)
    : (await import("./labels/mod.ts")).landLabelled(context, session, lander, label, runsChecks);
  const end = await landing.finally(() => reported);
  if (failures.length > 0) throw failures[0];
  if (end.why === "paused") {
    context.progress.line(
      `landing is paused by ${describeProcess(end.by)}${end.reason ? `: ${end.reason}` : ""}`,
    );
  } else if (end.why === "left") {
    context.progress.line(`ticket ${end.ticket} is left to another lander: ${end.because}`);
  }
  options.onEnd?.(end);
  return results;
}

/** A landing may free the tasks that it has blocked, so those are queued and landed too. */
async function landAndRequeue(
  context: Context,
  session: LandingSession,
  lander: Parameters<typeof landQueue>[2],
  results: readonly ResultDocument[],
  runsChecks: boolean,
): Promise<LandEnd> {
  for (;;) {
    const left = lander.max === undefined ? {} : { max: lander.max - results.length };
    const end = await landQueue(session.queue, session.snapshot, { ...lander, ...left });
    const isOver = end.why !== "idle" || results.length >= (lander.max ?? Infinity);
    if (isOver || session.snapshot.queue === null) return end;
    const now = await withNewSnapshot(context, session);
    if (await requeueReady(context, now, { runsChecks }) === 0) return end;
    session = await withNewSnapshot(context, session);
  }
}

/** Returns the hook of a watching lander, which queues saved submissions and the tasks that have become ready. */
function keepQueueing(
  context: Context,
  session: LandingSession,
  runsChecks: boolean,
): (snapshot: Snapshot) => Promise<void> {
  const deliver = keepDelivering(context, session);
  let [seen, seenAt] = ["", -Infinity];
  return async (snapshot) => {
    await deliver();
    const state = [snapshot.tip, snapshot.doneHead, snapshot.claimsHead].join();
    // A claim can end without any change to the refs.
    if (systemClock.monotonic() - seenAt < (state === seen ? RETRY_MS : LOOK_MS)) return;
    [seen, seenAt] = [state, systemClock.monotonic()];
    await requeueReady(context, { ...session, snapshot }, { runsChecks });
  };
}

const LOOK_MS = 3000;
/** How long to wait before retrying a delivery that failed. */
const RETRY_MS = 60_000;

/** Returns a hook that delivers submissions saved after the lander started. A failure is only a warning. */
function keepDelivering(context: Context, session: LandingSession): () => Promise<void> {
  let lookAt = systemClock.monotonic() + LOOK_MS;
  let retryAt = 0;
  let tried = new Set<string>();
  return async () => {
    const now = systemClock.monotonic();
    if (now < lookAt) return;
    lookAt = now + LOOK_MS;
    try {
      const submissions = await openOutbox(context.stateDirectory, callerOf(context));
      if (submissions === null) return;
      const due = (await submissions.list({ undelivered: true })).filter((one) =>
        stateOf(one) === "saved"
      ).map((
        { submission },
      ) => submission);
      if (due.every((id) => tried.has(id) && now < retryAt)) return;
      [tried, retryAt] = [new Set(due), now + RETRY_MS];
      await deliverOutbox(context, session, submissions);
    } catch (error) {
      context.signal.throwIfAborted();
      lookAt = now + RETRY_MS;
      context.progress.warn(
        `the outbox can't be delivered now: ${toAgentqError(error).message}`,
      );
    }
  };
}
