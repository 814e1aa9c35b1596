/**
 * `run` joins a job queue to the landing queue. A job holds its message until its task ends.
 *
 *   message ─▶ clone ─▶ agent ─▶ submit with the id as key ─▶ wait ─▶ acknowledge
 *                         ▲                                     │
 *                         └────────────── reopen ◀── refused ◀──┘
 *
 * Begin with decide.ts, which has the rules.
 */
import { withCallerFlags } from "../advice/spell.ts";
import { isAgentqError } from "../errors.ts";
import { queueFlagsOf } from "../landing/client/call/caller.ts";
import { createContext, repositoryOpener } from "../landing/client/call/context.ts";
import { identityLine } from "../landing/clone/working-copy/identity.ts";
import { absolutePath } from "../platform/fs/directory.ts";
import { checkArgument } from "../queuefs/arguments.ts";
import { commandHandler } from "../queuefs/command-handler.ts";
import type { QueueBackend } from "../queuefs/contract.ts";
import { checkQueueList } from "../queuefs/names.ts";
import { startWorker, type Worker } from "../queuefs/worker.ts";
import { createBlame } from "./rules/blame.ts";
import { openCache } from "./clone/cache.ts";
import { cleanUp, closeVanished } from "./clone/cleanup.ts";
import { createDeferrals } from "./worker/deferral.ts";
import { createHandler } from "./worker/handler.ts";
import { keptSlots } from "./worker/old-slots.ts";
import { checkRun, type RunOptions } from "./worker/options.ts";
import { openRecords } from "./worker/records.ts";
import { labelOf, type Run } from "./worker/run.ts";
import type { RunDocument } from "./show/schema.ts";
import { clientIn, SILENT, sourceOf } from "./clone/source.ts";
import { createStarts } from "./worker/starts.ts";
import { recordsOf, summarize } from "./show/summary.ts";

export type { RunEvent, RunOptions } from "./worker/options.ts";
export type { JobReport, RunDocument } from "./show/schema.ts";
export { runStatus, type RunStatusOptions } from "./show/status.ts";

const ignore = (): void => {};

/**
 * Runs the program `agent` on each job of the queues, and lands its edits, as `agentq run` does.
 * A job that does not land is a part of the document, and no error.
 *
 * @example
 * ```ts
 * import { openBackend, runJobs } from "agentq";
 *
 * const backend = await openBackend("sqlite:jobs.db");
 * const worker = { concurrency: 4, untilEmpty: true };
 * const { ok, jobs } = await runJobs(backend, "night", ["claude", "-p"], { repo: "/work/app", worker });
 * console.log(ok, jobs.length);
 * await backend.close();
 * ```
 * @throws `usage`, `queue-not-found`, `command-not-started`, `identity-unknown`, and the errors of `clone`
 */
export async function runJobs(
  backend: QueueBackend,
  queue: string | readonly string[],
  agent: readonly string[],
  options: RunOptions = {},
): Promise<RunDocument> {
  checkArgument("backend", backend);
  checkRun(agent, options);
  const queues = checkQueueList([queue].flat());
  const { repo, remote, branch, namespace, signal = new AbortController().signal } = options;
  const state = options.state && absolutePath(options.state);
  const opener = repositoryOpener(repo);
  const context = createContext({ repo, remote, branch, namespace, state }, opener, signal, SILENT);
  try {
    // The agent runs in its clone, but its path is the caller's.
    const argv = agent.with(0, agent[0]!.includes("/") ? absolutePath(agent[0]!) : agent[0]!);
    const { failStatus = 65, pauseStatus = 75 } = options.agent ?? {};
    const how = { ...options.agent, failStatus, pauseStatus };
    // Each of these fails before a job is taken.
    commandHandler(queues[0]!, argv, how);
    const origin = await context.origin();
    await origin.refs([`${context.namespace}/`], signal);
    const source = sourceOf(context);
    identityLine(source.config, "author");
    const cache = openCache(source, await origin.objectFormat?.(signal) ?? undefined);
    const deferrals = createDeferrals(backend, queues);
    const clientOptions = { branch, namespace, state };
    const { maxAttempts = 5, backoff = {} } = options.worker ?? {};
    const records = openRecords(source.directory, backend);
    const failing = recordsOf({ records, queues }).filter((one) => one.hasFailed && !one.ending);
    const draining = new AbortController();
    const drain = (why: string): void => draining.abort(why);
    const run: Run = {
      ...{ backend, queues, argv, source, cache, deferrals, clientOptions, beganAt: Date.now() },
      options: { ...options, state, agent: how },
      records,
      blame: createBlame({ maxAttempts, backoff }, failing.map(labelOf)),
      drain,
      starts: createStarts(drain, options.maxRuns),
      use: clientIn(cache, clientOptions),
      seen: new Map((await deferrals.messages()).map(({ queue, id, token }) => [
        labelOf({ queue, id }),
        { queue, id, token },
      ])),
    };
    return await withCallerFlags(() => queueFlagsOf(context), async () => {
      await closeVanished(run);
      await work(run, signal, draining.signal);
      await closeVanished(run);
      for (const { id, clone } of keptSlots(source)) {
        const text =
          `an earlier version has kept this job's edits in ${clone}. Once you no longer need them, delete that folder`;
        options.onProgress?.({ kind: "warn", id, text });
      }
      cleanUp(run);
      return await summarize(run);
    });
  } finally {
    context.close();
    opener.close();
  }
}

async function work(run: Run, signal: AbortSignal, draining: AbortSignal): Promise<void> {
  const { worker: given = {}, graceMs, onProgress } = run.options;
  const stop = (): void => void worker.stop(graceMs).catch(ignore);
  const worker: Worker = startWorker(run.backend, run.queues, createHandler(run, stop), {
    ...given,
    create: false,
    // The handler counts the attempts, because a job whose last worker died may have landed.
    maxAttempts: Number.MAX_SAFE_INTEGER,
    onEvent(event) {
      given.onEvent?.(event);
      if (!given.untilEmpty || event.type !== "released") return;
      run.deferrals.isStuck().then((isStuck) => isStuck && stop(), ignore);
    },
  });
  signal.addEventListener("abort", stop);
  if (signal.aborted) stop();
  draining.addEventListener("abort", worker.drain);
  try {
    await worker.done;
    if (draining.aborted && (await run.deferrals.messages()).length > 0) {
      onProgress?.({ kind: "warn", text: `the run has ended, because ${draining.reason}` });
    }
  } catch (error) {
    // The summary names the jobs that have failed, and those that are left.
    if (!isAgentqError(error, "too-many-failures")) throw error;
    onProgress?.({ kind: "warn", text: error.message });
  } finally {
    signal.removeEventListener("abort", stop);
  }
}
