/**
 * `run` joins a job queue to the landing queue. A job holds its message until its task ends.
 *
 *   message ─▶ slot ─▶ agent ─▶ submit with the id as key ─▶ wait ─▶ acknowledge
 *                        ▲                                     │
 *                        └────────────── reopen ◀── refused ◀──┘
 *
 * Begin with decide.ts, which has the rules.
 */
import { withCallerFlags } from "../advice/spell.ts";
import { isAgentqError } from "../errors.ts";
import { queueFlagsOf } from "../landing/client/call/caller.ts";
import { createContext, repositoryOpener } from "../landing/client/call/context.ts";
import { createClient } from "../landing/client/commands/mod.ts";
import { identityLine } from "../landing/clone/working-copy/identity.ts";
import { absolutePath } from "../platform/fs/directory.ts";
import { checkArgument } from "../queuefs/arguments.ts";
import { commandHandler } from "../queuefs/command-handler.ts";
import type { QueueBackend } from "../queuefs/contract.ts";
import { checkQueueList } from "../queuefs/names.ts";
import { startWorker } from "../queuefs/worker.ts";
import { inClone, prepareClone, sourceOf } from "./clones.ts";
import { createDeferrals } from "./deferral.ts";
import { createHandler, type Setup } from "./handler.ts";
import { checkRun, type RunOptions } from "./options.ts";
import type { RunDocument } from "./schema.ts";
import { openSlots } from "./slots.ts";
import { type Run, summarize } from "./summary.ts";

export type { RunEvent, RunOptions } from "./options.ts";
export type { JobReport, RunDocument } from "./schema.ts";

const ignore = (): void => {};
const SILENT = { update: ignore, line: ignore, warn: ignore, remedy: ignore, stream: ignore };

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
  const caller = createClient({ repo, remote, branch, namespace, state });
  try {
    // The agent runs in a slot, but its path is the caller's.
    const argv = agent.with(0, agent[0]!.includes("/") ? absolutePath(agent[0]!) : agent[0]!);
    const { failStatus = 65, pauseStatus = 75 } = options.agent ?? {};
    const how = { ...options.agent, failStatus, pauseStatus };
    // Each of these fails before a job is taken.
    commandHandler(queues[0]!, argv, how);
    await context.origin();
    const deferrals = createDeferrals(backend, queues);
    const jobs = new Map((await deferrals.messages()).map(({ id, queue }) => [id, { queue }]));
    const source = sourceOf(context);
    const setup: Setup = {
      ...{ argv, source, takeSlot: openSlots(source.slots) },
      options: { ...options, state, agent: how },
      clientFor: ({ id, ...settings }) =>
        createClient({
          ...{ branch, namespace, state, ...settings },
          onProgress: (event) => options.onProgress?.({ ...event, id }),
        }),
    };
    await checkIdentity(setup, signal);
    const run: Run = {
      ...{ backend, queues, deferrals, jobs, client: caller, beganAt: Date.now() },
      countsAllDeadLetters: options.failOnDeadLetters === true,
    };
    return await withCallerFlags(() => queueFlagsOf(context), async () => {
      await work(run, setup, signal);
      return await summarize(run);
    });
  } finally {
    await caller.close();
    context.close();
    opener.close();
  }
}

/** Makes the first clone, which also shows that the origin can be read. */
async function checkIdentity(setup: Setup, signal: AbortSignal): Promise<void> {
  const slot = setup.takeSlot({ id: "", digest: "" });
  try {
    await prepareClone(setup.clientFor({ id: "", signal }), setup.source, slot.directory);
    inClone(slot.directory, ({ config }) => identityLine(config, "author"));
  } finally {
    slot.release();
  }
}

async function work(run: Run, setup: Setup, signal: AbortSignal): Promise<void> {
  const { worker: given = {}, graceMs, onProgress } = setup.options;
  const stop = (): void => void worker.stop(graceMs).catch(ignore);
  const worker = startWorker(run.backend, run.queues, createHandler(run, setup), {
    ...given,
    create: false,
    // The handler counts the attempts, because a job whose last worker died may have landed.
    maxAttempts: Number.MAX_SAFE_INTEGER,
    onEvent(event) {
      given.onEvent?.(event);
      if (!given.untilEmpty || event.type !== "acked") return;
      run.deferrals.isStuck().then((isStuck) => isStuck && stop(), ignore);
    },
  });
  signal.addEventListener("abort", stop);
  if (signal.aborted) stop();
  try {
    await worker.done;
  } catch (error) {
    // The summary names the jobs that have failed, and those that are left.
    if (!isAgentqError(error, "too-many-failures")) throw error;
    onProgress?.({ kind: "warn", text: error.message });
  } finally {
    signal.removeEventListener("abort", stop);
  }
}
