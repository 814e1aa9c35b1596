/** The worker's handler: it gives a job a slot, and turns the job's ending into that of its message. */
import { isAgentqError } from "../errors.ts";
import type { Client } from "../landing/client/commands/mod.ts";
import { commandHandler } from "../queuefs/command-handler.ts";
import type { Job } from "../queuefs/contract.ts";
import type { Handler, HandlerContext } from "../queuefs/worker/types.ts";
import {
  failureReason,
  isPermanent,
  PauseRequest,
  PermanentFailure,
} from "../queuefs/worker/reason.ts";
import { prepareClone, type Source } from "./clones.ts";
import { firstObstacle } from "./deferral.ts";
import { type Ending, isOfOrigin, runJob, Stopped, taskOrNull } from "./job.ts";
import { readJob } from "./job-text.ts";
import { resetSettings } from "./leftovers.ts";
import type { RunOptions } from "./options.ts";
import type { TakeSlot } from "./slots.ts";
import { type Fate, fate, fateOfTask, type Run } from "./summary.ts";

export interface Setup {
  readonly argv: readonly string[];
  readonly options: RunOptions;
  readonly source: Source;
  readonly takeSlot: TakeSlot;
  /** Without `repo`, the client can only clone. */
  clientFor(how: { id: string; repo?: string; signal: AbortSignal }): Client;
}

/** These would lead the agent's commands to the caller's clone. */
const UNSET = ["AGENTQ_REPO", "AGENTQ_REMOTE", "GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE"];

export function createHandler(run: Run, setup: Setup): Handler<Job> {
  const { argv, options, source, takeSlot, clientFor } = setup;
  const { maxAttempts = 5 } = options.worker ?? {};

  async function inSlot(message: Job, context: HandlerContext): Promise<Ending> {
    const { id } = message;
    const job = readJob(message.text());
    const signal = AbortSignal.any([context.signal, context.stopping!]);
    const slot = takeSlot({ id, digest: job.digest });
    const client = clientFor({ id, repo: slot.directory, signal });
    const prepare = () => prepareClone(clientFor({ id, signal }), source, slot.directory);
    const env = {
      ...Object.fromEntries(UNSET.map((name) => [name, undefined])),
      AGENTQ_KEY: id,
      ...options.state !== undefined && { AGENTQ_STATE: options.state },
      ...options.checks?.verifyCmd !== undefined && { AGENTQ_VERIFY_CMD: options.checks.verifyCmd },
    };
    try {
      await prepare();
      if (slot.note.stage === "idle") resetSettings(slot.directory);
      const seen = run.jobs.get(id);
      const wasWaiting = seen && (seen.fate?.outcome ?? "unfinished") === "unfinished";
      return await runJob({
        ...{ id, job, slot, client },
        checks: options.checks ?? {},
        maxRepairs: options.repairs ?? 2,
        isResumed: slot.wasBegun || context.attempt > 1,
        waitingSince: wasWaiting ? run.beganAt : Infinity,
        prepareClone: prepare,
        firstObstacle: () =>
          firstObstacle(id, job.after, (key) => taskOrNull(client, key), run.deferrals),
        onStep(text) {
          run.deferrals.forget(id);
          options.onProgress?.({ kind: "step", id, text });
        },
        warn: (text) => options.onProgress?.({ kind: "warn", id, text }),
        assertMayRun() {
          signal.throwIfAborted();
          if (context.attempt <= maxAttempts) return;
          throw new PermanentFailure(`given up after ${maxAttempts} attempts: its worker died`);
        },
        async runAgent(prompt) {
          const how = { ...options.agent, cwd: slot.directory, env };
          const data = new TextEncoder().encode(prompt);
          await commandHandler(context.queue!, argv, how)({ ...message, data }, context);
        },
      });
    } catch (error) {
      // A dead letter's repair must not keep others from the task. Work that `submit` stopped keeps its slot.
      if (isLast(error, context) && !["idle", "finished"].includes(slot.note.stage)) {
        if (slot.note.ticket !== null) {
          await client.reopen(undefined, { abort: true }).catch(() => {});
        }
        slot.record({ stage: "idle", repairs: 0 });
      }
      throw error;
    } finally {
      await client.close();
      slot.release();
    }
  }

  function isLast(error: unknown, { attempt, signal, stopping }: HandlerContext): boolean {
    const usesNoAttempt = error instanceof PauseRequest || isOutage(error) || signal.aborted ||
      stopping!.aborted || isAgentqError(error, "command-not-started", "current-directory-gone");
    if (usesNoAttempt) return false;
    return isPermanent(error) || isAgentqError(error, "payload-invalid") || attempt >= maxAttempts;
  }

  return async (message, context) => {
    const { id } = message;
    const queue = context.queue!;
    function end(fate: Fate, text: string): void {
      run.jobs.set(id, { queue, fate });
      options.onProgress?.({ kind: "end", id, text });
    }
    try {
      const ending = await inSlot(message, context);
      if ("obstacle" in ending) {
        await run.deferrals.defer(queue, message, ending.obstacle);
        const reason = `it waits for ${ending.obstacle.what}`;
        return end(fate("unfinished", { reason }), reason);
      }
      const { task, leftOut: command } = ending;
      const ofTask = fateOfTask(task, run.beganAt);
      const reason = `task ${task.number} lacks edits that were made after its submit`;
      if (command !== undefined) end({ ...ofTask, outcome: "incomplete", reason, command }, reason);
      else end(ofTask, `task ${task.number} ${task.needs ? "needs approval" : "has landed"}`);
    } catch (error) {
      const reason = failureReason(error);
      if (!isLast(error, context)) {
        end(fate("unfinished", { reason }), "");
        context.stopping!.throwIfAborted();
        // No job can go on without the origin, and none is to blame.
        throw isOutage(error) ? new PauseRequest(reason) : error;
      }
      const next = error instanceof Stopped ? { reason: error.why, command: error.command } : {};
      end(fate("dead-letter", { reason, ...next }), "");
      throw isPermanent(error)
        ? error
        : new PermanentFailure("no attempt is left", { cause: error });
    }
  };
}

const isOutage = (error: unknown): boolean =>
  isAgentqError(error) && error.retryable && isOfOrigin(error);
