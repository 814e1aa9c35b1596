/** Delivers the submissions that wait in the outbox. */
import { AgentqError, isAgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import { systemClock } from "../../../platform/clock.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import { numberOf } from "../../chain/chain.ts";
import { readSnapshot, type Snapshot } from "../../chain/snapshot.ts";
import { findDuplicates, mergeDuplicates } from "../../submit/duplicates.ts";
import type { Order } from "../../outbox/in-order.ts";
import { isForQueue, isFromHere } from "../../outbox/matching.ts";
import { deliver } from "../../submit/resume.ts";
import { isDue, type Outbox, type SubmissionRecord } from "../../outbox/submissions.ts";
import type { WaitBudget } from "../../outbox/wait-for-holder.ts";
import type { FlushDocument } from "../../schemas.ts";
import { beforePush } from "../../submit/before-push.ts";
import { assertBranchExists } from "../../submit/new-branch.ts";
import { ignoredOptions } from "../../submit/resubmit.ts";
import { type Context, toAgentqError } from "../../call/context.ts";
import { guardRecord } from "../admit/guard.ts";
import {
  cloneHere,
  type LandingSession,
  placeOfQueue,
  warnInto,
  warnOfDamaged,
} from "../../call/session.ts";
import { cloneOf, dropCommand } from "./record-clone.ts";
import { warnOfElsewhere, warnOfUnfinished } from "./warnings.ts";

type Delivered = FlushDocument["delivered"][number];

export interface Delivery {
  /** The queue after the deliveries. */
  readonly snapshot: Snapshot;
  readonly failed: FlushDocument["kept"];
  /** Set if a new submission would overtake an earlier one from this clone. */
  readonly obstacle: AgentqError | null;
  /** Delivers the records that were saved after `except`, once that has its ticket. */
  readonly rest?: () => Promise<unknown>;
}

/**
 * Delivers this queue's offline submissions. One that fails is reported and stays in the outbox. `except` is a
 * commit that the caller submits itself. `listed` holds the undelivered records, listed before the session's
 * snapshot was read; in the other order, a record that another process delivers in between would be in neither.
 */
export async function deliverOutbox(
  context: Context,
  session: LandingSession,
  submissions: Outbox,
  { except, budget, listed }: {
    readonly except?: Oid;
    readonly budget?: WaitBudget;
    readonly listed?: readonly SubmissionRecord[];
  } = {},
): Promise<Delivery> {
  const place = placeOfQueue(context, session.queue);
  const all = listed ?? await submissions.list({ undelivered: true });
  warnOfElsewhere(context, all, place);
  warnOfDamaged(context, submissions);
  const isCallers = (one: SubmissionRecord) => one.candidate === except && isFromHere(one, place);
  const waiting = all.filter((one) => isForQueue(one, place));
  const due = waiting.filter(isDue);
  const others = waiting.filter((one) => !one.kept && !isDue(one) && !isCallers(one));
  await warnOfUnfinished(context, submissions, others);
  if (due.length === 0) return { snapshot: session.snapshot, failed: [], obstacle: null };
  const at = due.findIndex(isCallers);
  const behind = at < 0 ? [] : due.splice(at).filter((one) => !isCallers(one));
  const order = await orderOf(context, submissions, budget);
  const failed = await deliverEach(context, session, submissions, order, due);
  return {
    // Read the queue again if anything was delivered, whether by this process or by another.
    snapshot: failed.length < due.length
      ? await readSnapshot(session.queue, context.signal)
      : session.snapshot,
    failed,
    obstacle: order.obstacle(place),
    rest: () => deliverEach(context, session, submissions, order, behind),
  };
}

/** Creates the object that orders this call's deliveries. Its code is loaded on demand. */
export async function orderOf(
  { signal, progress }: Context,
  submissions: Outbox,
  budget?: WaitBudget,
): Promise<Order> {
  const { inOrder } = await import("../../outbox/in-order.ts");
  return inOrder({
    clock: systemClock,
    submissions,
    signal,
    budget,
    onNote: (text) => progress.line(text),
  });
}

/** Delivers the records in order, and returns the failures. */
async function deliverEach(
  context: Context,
  session: LandingSession,
  submissions: Outbox,
  order: Order,
  records: readonly SubmissionRecord[],
): Promise<FlushDocument["kept"]> {
  const failed: FlushDocument["kept"] = [];
  const delivered = new Set<string>();
  const here = cloneHere(context);
  for (const record of records) {
    try {
      const one = await order.inTurn(
        record,
        () => deliverOne(context, session, submissions, record),
        isFromHere(record, here),
      );
      // Two records that turned out to be one submission are delivered once.
      if (one !== null && !delivered.has(one.submission)) {
        delivered.add(one.submission);
        context.progress.line(
          `delivered ${
            record.candidate.slice(0, 12)
          } from the outbox as ticket ${one.ticket} of ${one.branch}`,
        );
      }
    } catch (error) {
      context.signal.throwIfAborted();
      const { code, message, hint } = toAgentqError(error);
      context.progress.warn(
        `${record.candidate.slice(0, 12)} can't be delivered and stays in the outbox: ${message}` +
          (["store-locked", "secret-found", "needs-sync"].includes(code) ? `. ${hint}` : ""),
      );
      const { submission, candidate } = record;
      failed.push({ submission, candidate, error: { code, message, hint } });
    }
  }
  return failed;
}

/**
 * Delivers one submission after merging its duplicates. Returns null if another process is delivering it.
 * @throws `branch-unknown` if its branch no longer exists
 */
export async function deliverOne(
  context: Context,
  session: LandingSession,
  submissions: Outbox,
  wanted: SubmissionRecord,
  warnings: string[] = [],
): Promise<Delivered | null> {
  const onWarning = warnInto(context, warnings);
  const { repository, close } = cloneOf(context, wanted);
  try {
    const snapshot = await readSnapshot(session.queue, context.signal);
    const kept = await findDuplicates(session.queue, wanted, { submissions });
    const isToBegin = [wanted, ...kept].some(({ createBranch }) => createBranch);
    if (snapshot.tip === null && !isToBegin) {
      await assertBranchExists(session.queue, snapshot, context.signal).catch((error) => {
        throw isAgentqError(error, "branch-unknown") ? goneBranch(context, wanted, error) : error;
      });
    }
    // If the record is not among the undelivered ones, it has been delivered since it was listed.
    const record = kept.some(({ submission }) => submission === wanted.submission)
      ? await mergeDuplicates(session.queue, snapshot, kept, {
        submissions,
        signal: context.signal,
        onWarning,
      })
      : wanted;
    if (record === null) return null;
    const ticket = await deliver(
      session.queue,
      snapshot,
      record,
      {
        clock: systemClock,
        objects: repository.objects,
        submissions,
        signal: context.signal,
        guard: (request) =>
          guardRecord(context, { queue: session.queue, snapshot }, { ...record, ...request }, {
            clone: repository,
            onWarning,
          }),
        beforePush: beforePush(repository, {
          url: session.origin.url,
          remotes: [context.remote, record.remote],
          signal: context.signal,
          onNote: context.progress.line,
          onWarning: context.progress.warn,
        }),
      },
    );
    if (ticket === null) return null;
    for (const warning of ignoredOptions(ticket, record)) onWarning(warning);
    const { submission, candidate } = record;
    return {
      submission,
      candidate,
      ticket: numberOf(ticket),
      branch: session.queue.names.branchName,
    };
  } finally {
    close();
  }
}

/** The branch was deleted after the submission was saved. Delivering it would bring the branch back. */
function goneBranch(
  context: Context,
  record: SubmissionRecord,
  { message, details }: AgentqError,
): AgentqError {
  const { candidate, branch } = record;
  const again = `agentq submit --candidate ${candidate}`;
  const named = branch === null ? "" : ` --branch ${shellWord(branch)}`;
  return new AgentqError("branch-unknown", message, {
    hint:
      `Submit the commit for another branch (${again} --branch BRANCH) and withdraw this submission (${
        dropCommand(context, record)
      }), or create the branch from it: ${again}${named} --create-branch`,
    ...(details && { details }),
  });
}
