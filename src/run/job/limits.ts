/** Keeps the starts of a run for rules/limit.ts, and carries out its answer. */
import { groupBy } from "../../platform/group-by.ts";
import { backoffMs } from "../../queuefs/backoff.ts";
import { Deferral } from "../../queuefs/worker/reason.ts";
import type { Exit, Facts } from "../rules/decide.ts";
import { type Excuse, excuseOf, type Start, streakOf } from "../rules/limit.ts";
import { isHopeless } from "../rules/run-end.ts";
import type { RunOptions } from "../base/options.ts";
import { type JobRecord, keyOf, nameOf } from "../base/records.ts";
import { messagesOf, type Run } from "../base/run.ts";

/** The delay between a job's starts stops growing at this step of the backoff, which is 18 minutes by default. */
const LAST_STEP = 4;
/** A run waits at most so many of those delays. Six hours outlast the five-hour window of a subscription. */
const PATIENCE = 20;

export function limitsOf({ repairs: maxRepairs = 2, worker = {} }: RunOptions): Facts["limits"] {
  const { maxAttempts = 5, backoff = {}, untilEmpty } = worker;
  const patienceMs = untilEmpty ? PATIENCE * backoffMs(LAST_STEP, backoff, 1) : Infinity;
  return { maxAttempts, maxRepairs, patienceMs };
}

/** Adds the record's last start, if it says anything about the program. */
export function noteStart(night: Start[], record: JobRecord, began: number): void {
  const { at: ended, changed, report: { outcome } } = record.job.lastEnd!;
  const hasFailed = outcome.kind === "failed" && outcome.how === "exit";
  if (!hasFailed && outcome.kind !== "done" && outcome.kind !== "blocked") return;
  night.push({ job: keyOf(record), began, ended, hasFailed, changed });
}

/** The failures of the jobs that earlier runs have left. */
export function nightBefore(records: readonly JobRecord[]): Start[] {
  const night: Start[] = [];
  const failing = records.filter(({ job }) =>
    !job.ending && job.lastEnd?.report.outcome.kind === "failed"
  );
  for (const record of failing) noteStart(night, record, record.job.lastEnd!.at);
  return night;
}

export function excuseFor({ night }: Run, record: JobRecord): Excuse | null {
  if (record.job.news?.kind !== "failed") return null;
  const failure = night.findLast(({ job }) => job === keyOf(record));
  return failure ? excuseOf(failure, night) : null;
}

async function hasNoHope(run: Run, excuse: Excuse): Promise<boolean> {
  if (!run.options.worker?.untilEmpty) return false;
  const tries = groupBy(run.night.filter(({ ended }) => ended >= run.beganAt), ({ job }) => job);
  const jobs = (await messagesOf(run)).map(nameOf).map((name) => ({
    isDeferred: run.waiting.waitOf(name) !== undefined,
    tries: tries.get(keyOf(name))?.length ?? 0,
  }));
  return isHopeless(excuse, jobs, limitsOf(run.options).maxAttempts);
}

/** Returns the error that gives the message back. It ends a run whose agent has never worked. */
export async function deferExcused(
  run: Run,
  { reason, excuse }: Extract<Exit, { do: "excuse" }>,
): Promise<Deferral> {
  const { since, failures, hasEverWorked } = excuse;
  const { maxFailures = Infinity, backoff = {} } = run.options.worker ?? {};
  const { maxAttempts, patienceMs } = limitsOf(run.options);
  const recent = streakOf(run.night).filter(({ ended }) => ended >= run.beganAt);
  const { size } = new Set(recent.map(({ job }) => job));
  if (size >= maxFailures || await hasNoHope(run, excuse)) {
    const endRun = run.approvalMs > 0 ? run.starts.close : run.drain;
    endRun(`${size} different jobs have failed in a row, the last with ${reason}`);
  }
  const end = hasEverWorked && patienceMs < Infinity
    ? ` until ${new Date(since + patienceMs).toISOString().slice(11, 16)} UTC`
    : "";
  return new Deferral(
    `the agent fails on every job, as at a usage limit, so this uses no attempt${end}: ${reason}`,
    Math.max(1, backoffMs(Math.min(failures, LAST_STEP), backoff)),
    // At the start of a run, the first jobs may just be bad ones, which must not hold up the others.
    { pausesWorker: hasEverWorked || failures > maxAttempts },
  );
}
