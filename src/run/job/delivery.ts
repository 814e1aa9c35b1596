/** Prepares one delivery of a job, and gives job.ts what its steps need. */
import fs from "node:fs";
import { join } from "node:path";
import { spell } from "../../advice/spell.ts";
import { isAgentqError } from "../../errors.ts";
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import type { Job } from "../../queuefs/contract.ts";
import { withoutNotes } from "../../queuefs/note.ts";
import { isPermanent, PauseRequest, PermanentFailure } from "../../queuefs/worker/reason.ts";
import type { HandlerContext } from "../../queuefs/worker/types.ts";
import { startAgent } from "../agent/agent.ts";
import type { Failure } from "../rules/blame.ts";
import { Blocked } from "../agent/blocked.ts";
import { INTERRUPTED, promptOf } from "../agent/briefing.ts";
import { holdsClaim, RENEWAL_MS, renewClaim } from "./claims.ts";
import { PATCH_FILE } from "../clone/clones.ts";
import { newestTicket } from "../rules/decide.ts";
import { firstObstacle, readDependencies, retryDependants } from "../worker/deferral.ts";
import { provideDependencies } from "../agent/dependencies.ts";
import { newFilesIn, type Work, workIn } from "../clone/edits.ts";
import { type Ending, runJob, Stopped } from "./job.ts";
import { readJob } from "./job-text.ts";
import { isOwnTask, taskOrNull } from "./ownership.ts";
import { labelOf, type Run } from "../worker/run.ts";
import { clientIn } from "../clone/source.ts";
import type { Workplace } from "../clone/workplace.ts";

/** The death of a worker uses no attempt. But a job that kills every worker has to end some time. */
const MAX_DEATHS = 10;

/** The agent has failed, which uses an attempt unless its program is at fault. The cause says how. */
export class AgentFailure extends Error {
  readonly isLast: boolean;
  readonly failure: Failure;
  /** Lets others repair the job's task, while the repair stays open in the clone. */
  readonly releaseClaim: () => Promise<void>;

  constructor(
    cause: unknown,
    isLast: boolean,
    failure: Failure,
    releaseClaim: () => Promise<void>,
  ) {
    super("the agent has failed", { cause });
    this.isLast = isLast;
    this.failure = failure;
    this.releaseClaim = releaseClaim;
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
  const { id, token, deaths, refunds } = record.current;
  const attempt = context.attempt - deaths - refunds;
  const label = labelOf(record.current);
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
      const why =
        `task ${number} has used this id, ${proof}. Another job needs a new id, and a failed one needs a retry of its dead letter`;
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
    const releaseClaim = async (): Promise<void> => {
      if (task !== null) await renew(task.branch, 0);
    };
    const { base, ticket, briefing, remark, stage, runs, earlier } = record.current;
    const clone = record.current.clone!;
    const patch = join(clone, PATCH_FILE);
    const hasPatch = earlier !== null && fs.existsSync(patch);
    let before: Work | undefined;
    function noteEnd(hasFailed: boolean): Failure {
      const after = workIn(clone);
      const newFiles = newFilesIn(clone, record.current.newFiles, before, after);
      const hasWork = stage === "unfinished" || after?.digest !== before?.digest;
      const isLatest = stage !== "unfinished" && (hasWork || !hasFailed);
      record.update({ newFiles, hasFailed, ...isLatest && { startTree: before?.tree } });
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
      const prompt = promptOf({ ...record.current, hasPatch }, text, notes);
      await startAgent(run, record.current, message, prompt, { ...context, attempt });
    } catch (error) {
      const isBlocked = error instanceof Blocked;
      // The end of the run is not the job's fault, so it keeps its edits.
      const isStopped = context.stopping!.aborted && !isPermanent(error) ||
        signal.aborted && stage === "unfinished" && !isBlocked;
      if (isAgentqError(error) && !isStopped) throw error;
      const failure = noteEnd(!isBlocked && !isStopped);
      if (isBlocked) {
        run.blame.succeeded(record.current);
        await releaseClaim();
        throw error;
      }
      if (error instanceof PauseRequest) throw error;
      if (isStopped && failure.kept !== null) throw new PauseRequest("the run was stopped");
      if (isAgentqError(error)) throw error;
      const isLast = isPermanent(error) || attempt >= maxAttempts;
      throw new AgentFailure(error, isLast, failure, releaseClaim);
    } finally {
      clearInterval(timer);
    }
    run.blame.succeeded(record.current);
    if (hasPatch) fs.rmSync(patch, { force: true, recursive: true });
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
  if (record.current.title !== job.title) record.update({ title: job.title });
  return await runJob({
    ...{ job, place, readTask, runAgent, warn },
    checks: options.checks ?? {},
    maxRepairs: options.repairs ?? 2,
    firstObstacle: () => firstObstacle(run, id, after.keys, taskOf),
    onStep(text) {
      run.deferrals.forget(label);
      options.onProgress?.({ kind: "step", id, text });
    },
    assertMayRun() {
      signal.throwIfAborted();
      if (context.attempt - refunds > maxAttempts + MAX_DEATHS) {
        throw new PermanentFailure(
          `given up after ${context.attempt - 1} attempts: its worker died`,
        );
      }
      run.starts.grant();
    },
    async assertHeld() {
      await context.renew?.();
      signal.throwIfAborted();
    },
  });
}
