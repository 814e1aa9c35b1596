/** Prepares one delivery of a job, and gives job.ts what its steps need. */
import { spell } from "../advice/spell.ts";
import { AgentqError, isAgentqError } from "../errors.ts";
import type { TaskStatusDocument } from "../landing/client/commands/presentation.ts";
import { counted } from "../platform/format.ts";
import type { Job } from "../queuefs/contract.ts";
import { withoutNotes } from "../queuefs/note.ts";
import { isPermanent, PauseRequest, PermanentFailure } from "../queuefs/worker/reason.ts";
import type { HandlerContext } from "../queuefs/worker/types.ts";
import { startAgent } from "./agent.ts";
import type { Failure } from "./blame.ts";
import { Blocked } from "./blocked.ts";
import { INTERRUPTED, promptOf } from "./briefing.ts";
import { holdsClaim, RENEWAL_MS, renewClaim } from "./claims.ts";
import { newestTicket } from "./decide.ts";
import { firstObstacle, readDependencies, retryDependants } from "./deferral.ts";
import { provideDependencies } from "./dependencies.ts";
import { newFilesIn, type Work, workIn } from "./edits.ts";
import { type Ending, runJob, Stopped } from "./job.ts";
import { readJob } from "./job-text.ts";
import { isOwnTask, taskOrNull } from "./ownership.ts";
import { labelOf, type Run } from "./run.ts";
import { clientIn } from "./source.ts";
import type { Workplace } from "./workplace.ts";

/** The death of a worker uses no attempt. But a job that kills every worker has to end some time. */
const MAX_DEATHS = 10;

/** The agent has failed, which uses an attempt unless its program is at fault. The cause says how. */
export class AgentFailure extends Error {
  readonly isLast: boolean;
  readonly failure: Failure;

  constructor(cause: unknown, isLast: boolean, failure: Failure) {
    super("the agent has failed", { cause });
    this.isLast = isLast;
    this.failure = failure;
  }
}

/** @throws `interrupted`, which gives the message back, if the run has used all its starts */
function grantStart(run: Run): void {
  const { maxRuns = Infinity } = run.options;
  const why = `the agent may start only ${counted(maxRuns, "time")}`;
  if (run.starts >= maxRuns) throw new AgentqError("interrupted", why);
  if (++run.starts === maxRuns) run.drain(why);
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
  const { id, token, deaths, refunds } = record.current;
  const attempt = context.attempt - deaths - refunds;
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

  async function runAgent(text: string, task: TaskStatusDocument | null): Promise<void> {
    // A claim only saves effort, so a failed renewal stops nothing.
    const renew = (branch: string, forMs?: number): Promise<void> =>
      cache.withOrigin((origin) => renewClaim(origin, { namespace, branch, signal }, token, forMs))
        .catch(() => {});
    const { base, ticket, briefing, remark, stage, runs } = record.current;
    const clone = record.current.clone!;
    let before: Work | undefined;
    function noteEnd(hasFailed: boolean): Failure {
      const after = workIn(clone);
      const newFiles = newFilesIn(clone, record.current.newFiles, before, after);
      record.update({ newFiles, hasFailed });
      const hasWork = stage === "unfinished" || after?.digest !== before?.digest;
      const kept = after && hasWork ? { clone, base, ticket, briefing, newFiles } : null;
      return { before: before?.digest, after: after?.digest, kept };
    }

    const timer = task === null ? undefined : setInterval(() => renew(task.branch), RENEWAL_MS);
    try {
      // A remark, like a briefing, shows that an agent has been in the clone.
      const job = { ...record.current, briefing: briefing || remark };
      const notes = await provideDependencies(run, job, task?.branch, signal);
      before = workIn(clone);
      record.update({ runs: runs + 1 });
      const prompt = promptOf(record.current, text, notes);
      await startAgent(run, record.current, message, prompt, { ...context, attempt });
    } catch (error) {
      if (isAgentqError(error)) throw error;
      const failure = noteEnd(!(error instanceof Blocked));
      if (error instanceof Blocked) {
        run.blame.succeeded(record.current);
        // The repair stays open in the clone, but must not keep others from the task.
        if (task !== null) await renew(task.branch, 0);
      }
      if (error instanceof PauseRequest || error instanceof Blocked) throw error;
      // The end of the run must not cost the edits that earlier starts have kept.
      if (signal.aborted && stage === "unfinished") throw new PauseRequest("the run was stopped");
      throw new AgentFailure(error, isPermanent(error) || attempt >= maxAttempts, failure);
    } finally {
      clearInterval(timer);
    }
    run.blame.succeeded(record.current);
    noteEnd(false);
  }

  if (!await place.enter()) {
    return { obstacle: { what: "another worker to leave its clone", isTemporary: true } };
  }
  if (record.isRetry) {
    await retryDependants(run, id);
    const [retriedAt, manualRetries] = [newestTicket(await readTask()), message.manualRetries ?? 0];
    record.update({ retriedAt, manualRetries, repairs: 0, wasReminded: false, ending: null });
    // Work that `submit` has stopped is usually just submitted again, but a note has to reach the agent.
    if (record.current.stage === "finished" && withoutNotes(message.text()) !== message.text()) {
      record.update({ stage: "unfinished", remark: INTERRUPTED });
    }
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
      if (context.attempt - refunds > maxAttempts + MAX_DEATHS) {
        throw new PermanentFailure(
          `given up after ${context.attempt - 1} attempts: its worker died`,
        );
      }
      grantStart(run);
    },
    async assertHeld() {
      await context.renew?.();
      signal.throwIfAborted();
    },
  });
}
