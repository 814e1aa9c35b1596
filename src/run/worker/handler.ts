/** The worker's handler: it records how a delivery has ended, and turns that into the ending of its message. */
import { spell } from "../../advice/spell.ts";
import { isAgentqError } from "../../errors.ts";
import { quietly } from "../../platform/quietly.ts";
import type { Job } from "../../queuefs/contract.ts";
import {
  Deferral,
  failureReason,
  isPermanent,
  PauseRequest,
  PermanentFailure,
  ProgramFailure,
} from "../../queuefs/worker/reason.ts";
import { wasCancelled } from "../../queuefs/worker/renewal.ts";
import type { Handler, HandlerContext } from "../../queuefs/worker/types.ts";
import { Blocked } from "../agent/blocked.ts";
import { cleanUp } from "../clone/cleanup.ts";
import { flagsFor } from "../clone/clones.ts";
import { hasLanded } from "../rules/decide.ts";
import { AgentFailure, deliver } from "../job/delivery.ts";
import { createFaults } from "./faults.ts";
import { type Ending, Stopped } from "../job/job.ts";
import { digestOf } from "../job/job-text.ts";
import { pruneLogs } from "../agent/logs.ts";
import { progressInSlots, takeOverSlot } from "./old-slots.ts";
import { endingOf } from "./records.ts";
import { deferAcquitted, isOverdue, payRefunds } from "./refunds.ts";
import { labelOf, type Run } from "./run.ts";
import { fate, fateOfTask } from "../show/summary.ts";
import { withdraw } from "../job/withdrawal.ts";
import { openWorkplace, type Workplace } from "../clone/workplace.ts";

/** @param stop ends the run */
export function createHandler(run: Run, stop: () => void): Handler<Job> {
  const { options, source, records, deferrals } = run;
  const faults = createFaults();
  let running = 0;

  const tell = (id: string, text = ""): void => options.onProgress?.({ kind: "end", id, text });

  function hold(message: Job, queue: string, signal: AbortSignal): Workplace {
    const { id, token, data } = message;
    const digest = digestOf(data);
    const job = { queue, id, name: token ?? digest };
    const record = records.hold(job, message, () => progressInSlots(source, id, digest));
    takeOverSlot(source, record.current);
    return openWorkplace(run, record, {
      ...{ ...run.clientOptions, signal },
      onProgress: (event) => options.onProgress?.({ ...event, id }),
    });
  }

  /** @throws {Deferral} if the job has to wait */
  async function complete(place: Workplace, ending: Ending): Promise<void> {
    const { id, clone } = place.record.current;
    if ("obstacle" in ending) {
      throw await deferrals.defer(labelOf(place.record.current), ending.obstacle);
    }
    const { task, leftOut } = ending;
    place.discardEarlier();
    const ofTask = fateOfTask(task, run.beganAt);
    if (leftOut.length > 0) {
      const reason = `task ${task.number} lacks ${leftOut.join(", ")}`;
      const command = spell("wait", flagsFor(clone!));
      place.record.update({
        ending: endingOf({ ...ofTask, outcome: "incomplete", reason, command }),
      });
      return tell(id, reason);
    }
    if (hasLanded(task)) await place.discardClone();
    place.record.update({ ending: endingOf(ofTask) });
    tell(id, `task ${task.number} ${task.needs ? "needs approval" : "has landed"}`);
  }

  async function cancel({ record, discardEarlier }: Workplace): Promise<void> {
    discardEarlier();
    const task = await withdraw(run, record.current, "cancelled");
    const isLate = task !== null && hasLanded(task);
    const removed = fate("removed", { task: task?.number ?? null, reason: "it was cancelled" });
    record.update({ ending: endingOf(isLate ? fateOfTask(task, run.beganAt) : removed) });
  }

  /** @throws {PermanentFailure} unless an earlier submit of the job has landed */
  async function giveUp(place: Workplace, error: unknown): Promise<void> {
    const { record, use } = place;
    const { stage, ticket, clone, earlier } = record.current;
    const cause = error instanceof AgentFailure ? error.cause : error;
    const blocked = cause instanceof Blocked ? cause.words : null;
    const withdrawn = await withdraw(run, record.current, "dead");
    if (withdrawn !== null && hasLanded(withdrawn)) {
      const leftOut = clone === null ? [] : ["edits that could not be submitted"];
      if (blocked !== null) leftOut[0] = `the rest of the job, because ${failureReason(cause)}`;
      return await complete(place, { task: withdrawn, leftOut });
    }
    // A dead letter's repair must not keep others from the task. Blocked work, and work that `submit` stopped, goes on after a retry.
    if (error instanceof AgentFailure && run.blame.keepsEdits(labelOf(record.current))) {
      // `payRefunds` lets the retry go on with them.
      await error.releaseClaim();
    } else if (stage !== "idle" && stage !== "finished" && blocked === null) {
      if (ticket !== null && clone !== null) {
        await use((client) => client.reopen(undefined, { abort: true })).catch(() => {});
      }
      record.update({ stage: "idle", isSpoiled: true });
    }
    if (error instanceof AgentFailure && error.failure.kept === null && earlier !== null) {
      // Only the earlier attempt has edits.
      await place.discardClone();
      record.update({ clone: earlier, earlier: null, isSpoiled: true });
    }
    place.discardEarlier();
    const { task } = record.current;
    const dead = cause instanceof Stopped
      ? fate(cause.outcome, { task, reason: cause.why, command: cause.command })
      : fate("dead-letter", { task, reason: failureReason(cause), blocked });
    record.update({ ending: endingOf(dead, !isPermanent(cause)) });
    cleanUp(run);
    throw isPermanent(cause) ? cause : new PermanentFailure("no attempt is left", { cause });
  }

  async function attempt(message: Job, context: HandlerContext): Promise<void> {
    const signal = AbortSignal.any([context.signal, context.stopping!]);
    const place = hold(message, context.queue!, signal);
    let reason: string | null = null;
    try {
      await complete(place, await deliver(run, place, message, context, signal));
      faults.clear();
    } catch (error) {
      const isAgents = error instanceof AgentFailure;
      // A timeout, or the status of a permanent failure, says nothing about the program.
      const mayBePrograms = isAgents && error.cause instanceof ProgramFailure &&
        !error.cause.isPermanent && !signal.aborted;
      const acquittal = mayBePrograms
        ? run.blame.failed(place.record.current, error.failure)
        : null;
      if (isAgents && !mayBePrograms) run.blame.convict(labelOf(place.record.current));
      const isLast = isAgents
        ? acquittal === null ? error.isLast : isOverdue(run, acquittal)
        : isPermanent(error) || isAgentqError(error, "payload-invalid");
      // A cancel may have ended the task first.
      if (isLast) await context.renew?.();
      if (wasCancelled(context.signal)) await cancel(place);
      signal.throwIfAborted();
      if (isLast) return await giveUp(place, error);
      if (isAgents && error.failure.kept === null) await place.discardClone();
      const cause = isAgents ? error.cause : error;
      const deferral = acquittal && await deferAcquitted(run, acquittal, cause);
      reason = failureReason(deferral ?? cause);
      throw deferral ?? error;
    } finally {
      quietly(() => place.record.update({ lease: null, reason }));
      place.leave();
      payRefunds(run);
      pruneLogs(source.directory);
    }
  }

  /** Returns the error that gives the message back without using an attempt. */
  async function afterFault(label: string, error: unknown): Promise<Error> {
    const pause = new PauseRequest(failureReason(error));
    const answer = faults.note(label, error);
    if (answer === "pause") return pause;
    if (answer === "lasting" && options.worker?.untilEmpty && running === 1) stop();
    const obstacle = { what: `the end of a fault: ${pause.message}`, isTemporary: true };
    return await deferrals.defer(label, obstacle).catch(() => pause);
  }

  return async (message, context) => {
    const job = { queue: context.queue!, id: message.id, token: message.token };
    const label = labelOf(job);
    run.seen.set(label, job);
    running++;
    try {
      await attempt(message, context);
    } catch (thrown) {
      const error = thrown instanceof AgentFailure ? thrown.cause : thrown;
      const reason = failureReason(error);
      run.seen.set(label, { ...job, reason });
      // The worker reports a pause itself.
      tell(job.id, error instanceof Deferral && !error.pausesWorker ? reason : "");
      const isForTheWorker = thrown instanceof AgentFailure || isPermanent(error) ||
        error instanceof Deferral || error instanceof PauseRequest ||
        isAgentqError(error, "command-not-started", "current-directory-gone") ||
        isAgentqError(error, "interrupted") && run.starts.isSpent();
      if (isPermanent(error)) faults.clear();
      else context.stopping!.throwIfAborted();
      throw isForTheWorker || context.signal.aborted ? error : await afterFault(label, error);
    } finally {
      running--;
    }
  };
}
