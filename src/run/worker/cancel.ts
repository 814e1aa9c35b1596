/** What `queue cancel` does for a job of `run`, once it has removed the message. */
import process from "node:process";
import { spell } from "../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../errors.ts";
import type { ClientOptions } from "../../landing/client/call/options.ts";
import { systemClock } from "../../platform/clock.ts";
import type { QueueBackend } from "../../queuefs/contract.ts";
import { endProcesses, MARK } from "../agent/processes.ts";
import { isFree } from "../clone/clones.ts";
import { withLanding } from "../job/landing.ts";
import { withdraw } from "../job/withdrawal.ts";
import { NEW_JOB } from "../rules/fold.ts";
import { hasLanded } from "../rules/task.ts";
import { isLanded } from "../rules/view.ts";
import { type JobRecord, nameOf, recordsOfQueues, reread } from "./records.ts";

const POLL_MS = 50;
const RETRY_MS = 2000;
const PATIENCE_MS = 60_000;

export interface CancelledJob {
  readonly queue: string;
  readonly id: string;
  /** Those of the removed messages, if other machines may have worked on them. */
  readonly tokens: readonly string[];
}

type Settings = ClientOptions & { readonly state: string };
type Known = Pick<JobRecord, "id" | "token" | "job" | "target">;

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
async function hasLandedFirst(settings: Settings, job: Known, url?: string): Promise<boolean> {
  for (const end = systemClock.monotonic() + PATIENCE_MS;;) {
    try {
      const task = await withLanding(
        settings,
        job.target ?? (url ? { url } : {}),
        (landing) => withdraw(landing, settings.state, job, "cancelled"),
      );
      return task !== null && hasLanded(task);
    } catch (error) {
      const isBrief = isAgentqError(error) && (error.retryable || error.code === "io-error");
      if (!isBrief || systemClock.monotonic() > end) throw error;
      await systemClock.sleep(RETRY_MS, settings.signal);
    }
  }
}

/**
 * Withdraws the task of each job with this id that has left its queue. It contacts the origin only if a record shows
 * a start, or for `tokens`.
 * @throws `job-landed`
 */
export async function withdrawJob(
  backend: QueueBackend,
  { queue, id, tokens }: CancelledJob,
  settings: Settings,
): Promise<void> {
  const all = recordsOfQueues(settings.state, backend, [queue]).filter((one) => one.id === id);
  if (all.length + tokens.length === 0) return;
  const messages = (await backend.messages(queue)).filter((one) => one.id === id);
  const names = messages.map((message) => nameOf({ ...message, queue }).name);
  const own = all.filter(({ name, job: { runs, task, ending } }) =>
    !names.includes(name) && (runs > 0 || task !== null) &&
    (ending === null || ending.kind === "approval" || tokens.includes(name))
  );
  const jobs: Known[] = [
    ...await Promise.all(own.map((record) => settled(record, settings.signal))),
    ...tokens.filter((token) => !own.some((record) => record.token === token))
      .map((token) => ({ id, token, job: NEW_JOB, target: all.at(-1)?.target })),
  ];
  const url = backend.kind === "origin" ? backend.label.slice("origin:".length) : undefined;
  const { ending } = all.at(-1)?.job ?? NEW_JOB;
  let isLate = jobs.length === 0 && messages.length === 0 && ending !== null && isLanded(ending);
  for (const job of jobs) isLate = await hasLandedFirst(settings, job, url) || isLate;
  if (!isLate) return;
  const branch = all.at(-1)?.target?.branch;
  throw new AgentqError("job-landed", `job ${id} has landed already`, {
    hint: `To undo it, run ${spell("revert", { key: id, branch })}`,
    details: { queue, id },
  });
}
