/** Carries out what blame.ts decides when the agent's program is at fault. */
import { quietly } from "../../platform/quietly.ts";
import { Deferral, failureReason } from "../../queuefs/worker/reason.ts";
import type { Acquittal, Refund } from "../rules/blame.ts";
import { INTERRUPTED } from "../agent/briefing.ts";
import { isUnanswered, type JobRecord } from "./records.ts";
import { labelOf, type Run } from "./run.ts";

function refunded(record: JobRecord, { attempts, kept }: Refund): JobRecord {
  const now = { ...record, refunds: record.refunds + attempts };
  const isCurrent = kept?.clone === record.clone && record.isSpoiled;
  const isEarlier = kept?.clone === record.earlier && record.clone === null;
  if (kept === null || !isCurrent && !isEarlier) return now;
  return {
    ...{ ...now, ...kept, stage: "unfinished", isSpoiled: false },
    earlier: isEarlier ? null : record.earlier,
    remark: record.remark || INTERRUPTED,
    // The retry of a dead letter needs the clone.
    ending: record.ending && { ...record.ending, isExhausted: false },
  };
}

/** Gives the jobs of the streak their attempts and edits back. A job that is at work gets them at a later call. */
export function payRefunds({ blame, records }: Run): void {
  quietly(() =>
    blame.settle((refund) => {
      const record = records.read(refund.job);
      if (record === null || record.ending && !isUnanswered(record)) return true;
      return record.lease === null && records.replace(record, refunded(record, refund));
    })
  );
}

/** A run that is to end cannot wait for ever, so the job then becomes a dead letter. */
export const isOverdue = ({ options }: Run, { until }: Acquittal): boolean =>
  options.worker?.untilEmpty === true && until !== null && Date.now() >= until;

/** Returns the error that gives the message back. It ends a run whose agent has never worked. */
export async function deferAcquitted(
  run: Run,
  { delayMs, pausesWorker, until }: Acquittal,
  cause: unknown,
): Promise<Deferral> {
  const { blame, deferrals, options: { worker: { untilEmpty, maxFailures = Infinity } = {} } } =
    run;
  const reason = failureReason(cause);
  const isOver = blame.size() >= maxFailures || untilEmpty &&
      (await deferrals.messages()).map(labelOf)
        .every((label) => blame.isHopeless(label) || deferrals.isDeferred(label));
  if (isOver) {
    run.drain(`${blame.size()} different jobs have failed in a row, the last with ${reason}`);
  }
  const end = untilEmpty && until !== null
    ? ` until ${new Date(until).toISOString().slice(11, 16)} UTC`
    : "";
  const message =
    `the agent fails on every job, as at a usage limit, so this uses no attempt${end}: ${reason}`;
  return new Deferral(message, delayMs, { pausesWorker });
}
