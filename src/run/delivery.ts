/** Prepares one delivery of a job, and gives job.ts what its steps need. */
import { spell } from "../advice/spell.ts";
import { isAgentqError } from "../errors.ts";
import type { TaskStatusDocument } from "../landing/client/commands/presentation.ts";
import type { Job } from "../queuefs/contract.ts";
import { isPermanent, PauseRequest, PermanentFailure } from "../queuefs/worker/reason.ts";
import type { HandlerContext } from "../queuefs/worker/types.ts";
import { startAgent } from "./agent.ts";
import { holdsClaim, RENEWAL_MS, renewClaim } from "./claims.ts";
import { newestTicket } from "./decide.ts";
import { firstObstacle, readDependencies, retryDependants } from "./deferral.ts";
import { provideDependencies } from "./dependencies.ts";
import { type Ending, runJob, Stopped } from "./job.ts";
import { readJob } from "./job-text.ts";
import { isOwnTask, taskOrNull } from "./ownership.ts";
import { labelOf, type Run } from "./run.ts";
import { clientIn } from "./source.ts";
import type { Workplace } from "./workplace.ts";

/** The death of a worker uses no attempt. But a job that kills every worker has to end some time. */
const MAX_DEATHS = 10;

/** The agent has failed, which uses an attempt. The cause says how. */
export class AgentFailure extends Error {
  readonly isLast: boolean;

  constructor(cause: unknown, isLast: boolean) {
    super("the agent has failed", { cause });
    this.isLast = isLast;
  }
}

/** @throws {AgentFailure}, {PermanentFailure}, {PauseRequest}, and any fault */
export async function deliver(
  run: Run,
  place: Workplace,
  message: Job,
  context: HandlerContext,
  signal: AbortSignal,
): Promise<Ending> {
  const { options, cache, source: { namespace } } = run;
  const { maxAttempts = 5 } = options.worker ?? {};
  const { record } = place;
  const { id, token, deaths } = record.current;
  const attempt = context.attempt - deaths;
  const use = clientIn(cache, { ...run.clientOptions, signal });
  const warn = (text: string): void => options.onProgress?.({ kind: "warn", id, text });

  async function readTask(): Promise<TaskStatusDocument | null> {
    const task = await taskOrNull(use, id);
    if (task === null) return null;
    const { number, ticket, branch, claimedBy } = task;
    if (!await isOwnTask(cache, task, record.current)) {
      const proof = message.token === undefined
        ? "and nothing shows that it is this job's, because the message has no token"
        : "and is another job's";
      const why = `task ${number} has used this id, ${proof}. Another job needs a new id`;
      throw new Stopped(why, spell("show", ticket));
    }
    if (record.current.task !== number) record.update({ task: number });
    const isOwnClaim = claimedBy !== null &&
      await cache.withOrigin((origin) => holdsClaim(origin, { namespace, branch, signal }, token));
    return isOwnClaim ? { ...task, claimedBy: null } : task;
  }

  async function runAgent(prompt: string, task: TaskStatusDocument | null): Promise<void> {
    // A claim only saves effort, so a failed renewal stops nothing.
    const renew = (branch: string): Promise<void> =>
      cache.withOrigin((origin) => renewClaim(origin, { namespace, branch, signal }, token))
        .catch(() => {});
    const timer = task === null ? undefined : setInterval(() => renew(task.branch), RENEWAL_MS);
    try {
      const notes = await provideDependencies(run, record.current, task?.branch, signal);
      await startAgent(run, record.current.clone!, message, prompt + notes, {
        ...context,
        attempt,
      });
    } catch (error) {
      if (error instanceof PauseRequest || isAgentqError(error)) throw error;
      throw new AgentFailure(error, isPermanent(error) || attempt >= maxAttempts);
    } finally {
      clearInterval(timer);
    }
  }

  if (!await place.enter()) {
    return { obstacle: { what: "another worker to leave its clone", isTemporary: true } };
  }
  if (record.isRetry) {
    await retryDependants(run, id);
    const [retriedAt, manualRetries] = [newestTicket(await readTask()), message.manualRetries ?? 0];
    record.update({ retriedAt, manualRetries, repairs: 0, wasReminded: false, ending: null });
  } else if (record.current.ending !== null) record.update({ ending: null });
  const taskOf = (key: string): Promise<TaskStatusDocument | null> => taskOrNull(use, key);
  const after = await readDependencies(run, record.current, message.text(), taskOf, signal);
  after.warnings.forEach(warn);
  const job = readJob(message.text(), after.lines);
  return await runJob({
    ...{ job, place, readTask, runAgent, warn },
    checks: options.checks ?? {},
    maxRepairs: options.repairs ?? 2,
    firstObstacle: () => firstObstacle(run, id, after.keys, taskOf),
    onStep(text) {
      run.deferrals.forget(labelOf(record.current));
      options.onProgress?.({ kind: "step", id, text });
    },
    assertMayRun() {
      signal.throwIfAborted();
      if (context.attempt <= maxAttempts + MAX_DEATHS) return;
      throw new PermanentFailure(`given up after ${context.attempt - 1} attempts: its worker died`);
    },
    async assertHeld() {
      await context.renew?.();
      signal.throwIfAborted();
    },
  });
}
