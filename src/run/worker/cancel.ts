/** What `queue cancel` and `queue failed prune` do for a job of `run`, besides removing its message. */
import process from "node:process";
import { spell } from "../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../errors.ts";
import type { ClientOptions } from "../../landing/client/call/options.ts";
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import { systemClock } from "../../platform/clock.ts";
import type { DeadLetter, QueueBackend, UnackedMessage } from "../../queuefs/contract.ts";
import { endProcesses, MARK } from "../clone/processes.ts";
import { isFree } from "../clone/clones.ts";
import { type Landing, withLanding } from "../base/landing.ts";
import { withdraw } from "../clone/withdrawal.ts";
import { NEW_JOB } from "../rules/fold.ts";
import { hasLanded } from "../rules/task.ts";
import { isLanded } from "../rules/view.ts";
import {
  type JobRecord,
  keyOf,
  nameOf,
  recordsOfQueues,
  reread,
  type Target,
} from "../base/records.ts";

const POLL_MS = 50;
const RETRY_MS = 2000;
const PATIENCE_MS = 60_000;

export interface CancelledJob {
  readonly queue: string;
  readonly id: string;
  readonly removed: readonly UnackedMessage[];
}

type Settings = ClientOptions & { readonly state: string };
type Known = Pick<JobRecord, "id" | "token" | "job"> & { target?: Partial<Target> | undefined };

/** Ends the job's agent, which could submit by itself, and lets a submit of its worker come to an end. */
async function settled(record: JobRecord, signal: AbortSignal | undefined): Promise<JobRecord> {
  const { clone, work } = record.job;
  if (clone === null) return record;
  if (work === "running" && process.env[MARK] !== clone) await endProcesses(clone);
  for (
    const end = systemClock.monotonic() + PATIENCE_MS;;
    await systemClock.sleep(POLL_MS, signal)
  ) {
    const now = reread(record) ?? record;
    const isSubmitting = now.job.work === "done" && now.lease !== null && !isFree(clone);
    if (!isSubmitting || systemClock.monotonic() > end) return now;
  }
}

/** The message is gone already, so this outlasts a short outage. */
async function withdrawTask(settings: Settings, job: Known): Promise<TaskStatusDocument | null> {
  for (const end = systemClock.monotonic() + PATIENCE_MS;;) {
    try {
      return await withLanding(
        settings,
        job.target ?? {},
        (landing) => withdraw(landing, settings.state, job, "cancelled"),
      );
    } catch (error) {
      if (!isAgentqError(error)) throw error;
      if (!error.retryable && error.code !== "io-error" || systemClock.monotonic() > end) {
        const message = `job ${job.id} has left its queue, but may still land: ${error.message}`;
        const hint = `${error.hint} Then repeat this command.`;
        throw new AgentqError(error.code, message, { cause: error, hint });
      }
      await systemClock.sleep(RETRY_MS, settings.signal);
    }
  }
}

/** Gives up the failed tasks of dead letters that are pruned. Returns a warning for each that stays open. */
export async function giveUpTasks(
  backend: QueueBackend,
  queue: string,
  letters: readonly DeadLetter[],
  settings: Settings,
): Promise<string[]> {
  const names = new Set(letters.map((letter) => keyOf(nameOf(letter))));
  const records = recordsOfQueues(settings.state, backend, [queue])
    .filter((record) => names.has(keyOf(record)) && record.job.task !== null);
  const warnings: string[] = [];
  for (const record of records) {
    const giveUp = (landing: Landing) => withdraw(landing, settings.state, record, "pruned");
    await withLanding(settings, record.target ?? {}, giveUp).catch((error) => {
      if (!isAgentqError(error)) throw error;
      warnings.push(`the task of ${record.id} stays open: ${error.message}`);
    });
  }
  return warnings;
}

const tooLate = ({ queue, id }: CancelledJob, branch: string | undefined): AgentqError =>
  new AgentqError("job-landed", `job ${id} has landed already`, {
    hint: `To undo it, run ${spell("revert", { key: id, branch })}`,
    details: { queue, id },
  });

/** A repeated cancel may have been meant for a later message with that id, so it declines nothing. */
const needsDecision = ({ queue, id }: CancelledJob, { job, target }: JobRecord): AgentqError =>
  new AgentqError("message-not-found", `job ${id} has left its queue, because it needed approval`, {
    hint: `Only if the user declines its change, run ${
      spell("cancel", job.task!, { branch: target?.branch })
    }`,
    details: { queue, id },
  });

/**
 * Withdraws the tasks of the removed messages. It contacts the origin only if a record shows a start, or if the queue
 * is kept there. If nothing was removed, it finishes an earlier cancel, and returns whether there was one.
 * @throws `job-landed`, `message-not-found`
 */
export async function withdrawJob(
  backend: QueueBackend,
  cancelled: CancelledJob,
  settings: Settings,
): Promise<boolean> {
  const { queue, id, removed } = cancelled;
  const all = recordsOfQueues(settings.state, backend, [queue]).filter((one) => one.id === id);
  const names = removed.map((message) => nameOf({ ...message, queue }).name);
  const last = all.at(-1);
  if (removed.length === 0) {
    if (!last || (await backend.messages(queue)).some((one) => one.id === id)) return false;
    if (last.job.ending && isLanded(last.job.ending)) throw tooLate(cancelled, last.target?.branch);
    if (last.job.ending?.kind === "approval") throw needsDecision(cancelled, last);
    if (last.job.ending !== null) return false;
    names.push(last.name);
  }
  const begun = all.filter(({ name, job }) =>
    names.includes(name) && (job.runs > 0 || job.task !== null)
  );
  const jobs: Known[] = await Promise.all(begun.map((record) => settled(record, settings.signal)));
  for (const { token } of backend.kind === "origin" ? removed : []) {
    if (token === undefined || begun.some((record) => record.token === token)) continue;
    jobs.push({
      id,
      token,
      job: NEW_JOB,
      target: last?.target ?? { url: backend.label.slice("origin:".length) },
    });
  }
  const tasks = await Promise.all(jobs.map((job) => withdrawTask(settings, job)));
  const landed = tasks.find((task) => task !== null && hasLanded(task));
  if (landed) throw tooLate(cancelled, landed.branch);
  return jobs.length > 0;
}
