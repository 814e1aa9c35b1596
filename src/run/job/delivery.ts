/** What the steps of one delivery share. */
import { spell } from "../../advice/spell.ts";
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import type { Job as Message } from "../../queuefs/contract.ts";
import { withoutNotes } from "../../queuefs/note.ts";
import { PermanentFailure } from "../../queuefs/worker/reason.ts";
import type { HandlerContext } from "../../queuefs/worker/types.ts";
import { clientIn } from "../base/source.ts";
import { openWorkplace, type Workplace } from "../clone/workplace.ts";
import { hasLanded, newestTicket } from "../rules/task.ts";
import type { RunEvent } from "../base/options.ts";
import type { HeldRecord } from "../base/records.ts";
import type { Run } from "../base/run.ts";
import type { Reservation } from "../base/starts.ts";
import { holdsClaim, renewClaim } from "../base/claims.ts";
import { type Landing, taskOrNull } from "../base/landing.ts";
import { isOwnTask, isTaskOfTitle } from "../base/ownership.ts";

export interface Delivery {
  readonly run: Run;
  readonly record: HeldRecord;
  readonly place: Workplace;
  readonly message: Message;
  readonly context: HandlerContext;
  /** Aborted when the run stops, or the message is lost. */
  readonly signal: AbortSignal;
  readonly landing: Landing;
  readonly reservation: Reservation;
  /** The command that shows the job's task. */
  readonly show: string;
  /** The job's own claim is not shown. @throws {UsedId} */
  readTask(): Promise<TaskStatusDocument | null>;
  /** Whether the job was sent back with a note after a revert. Its new task then takes the key over. */
  isRedone(): boolean;
  /** @throws if the job has been cancelled, or has gone to another worker */
  assertHeld(): Promise<void>;
  /** @param forMs 0 lets others repair the task */
  renewClaim(forMs?: number): Promise<void>;
  tell(kind: RunEvent["kind"], text: string): void;
}

/** The task with the job's id as its key is another job's. */
export class UsedId extends PermanentFailure {
  constructor(task: number, hasToken: boolean) {
    const proof = hasToken
      ? "and is another job's"
      : "and nothing shows that it is this job's, because the message has no token";
    super(
      `task ${task} has used this id, ${proof}. Another job needs a new id, and a failed one needs a retry of its dead letter`,
    );
  }
}

export function openDelivery(
  run: Run,
  record: HeldRecord,
  message: Message,
  context: HandlerContext,
): Delivery {
  const { id, token } = record;
  const { options: { onProgress }, cache, target } = run;
  const signal = AbortSignal.any([context.signal, context.stopping!]);
  const options = { ...run.clientOptions, signal };
  const landing = { ...run.landing, use: clientIn(cache, options) };
  const queue = { ...target, signal };
  let isRedone = false;
  let knownTicket: number | null | undefined;

  async function assertHeld(): Promise<void> {
    await context.renew?.();
    signal.throwIfAborted();
  }

  async function readTask(): Promise<TaskStatusDocument | null> {
    const task = await taskOrNull(landing, id);
    const isNew = knownTicket !== undefined && knownTicket !== newestTicket(task);
    knownTicket = newestTicket(task);
    if (task === null) return null;
    const isUndone = task.landed !== null && !hasLanded(task);
    isRedone = isUndone && withoutNotes(message.text()) !== message.text() &&
      !await isOwnTask(landing, task, token, { ...record.job, hasBegun: false });
    if (isRedone) return null;
    // Two machines may have enqueued one list at the same moment.
    const title = run.listed.get(id)?.title;
    const isOwn = await isOwnTask(landing, task, token, record.job) ||
      title !== undefined && await isTaskOfTitle(landing, task, title);
    if (!isOwn) throw new UsedId(task.number, message.token !== undefined);
    if (record.job.task !== task.number) record.update({}, { type: "adopted", task: task.number });
    // A cancel that came just before this ticket has found nothing to withdraw.
    if (isNew) await assertHeld();
    const isOwnClaim = task.claimedBy !== null &&
      await landing.withOrigin((origin) => holdsClaim(origin, queue, token));
    return isOwnClaim ? { ...task, claimedBy: null } : task;
  }

  return {
    ...{ run, record, message, context, signal, landing, readTask, assertHeld },
    place: openWorkplace(run, record, {
      ...options,
      onProgress: (event) => onProgress?.({ ...event, id }),
    }),
    isRedone: () => isRedone,
    reservation: run.starts.reservation(),
    show: spell("show", { key: id }),
    // A claim only saves effort, so a failed renewal stops nothing.
    renewClaim: (forMs) =>
      landing.withOrigin((origin) => renewClaim(origin, queue, token, forMs)).catch(() => {}),
    tell(kind, text) {
      if (kind === "step") run.waiting.forget(record);
      onProgress?.({ kind, id, text });
    },
  };
}
