/** What the steps of one delivery share. */
import { spell } from "../../advice/spell.ts";
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import type { Job as Message } from "../../queuefs/contract.ts";
import { withoutNotes } from "../../queuefs/note.ts";
import type { HandlerContext } from "../../queuefs/worker/types.ts";
import { clientIn } from "../base/source.ts";
import { openWorkplace, type Workplace } from "../clone/workplace.ts";
import { ownerOf } from "../rules/owner.ts";
import type { RunEvent } from "../base/options.ts";
import type { HeldRecord } from "../base/records.ts";
import type { Run } from "../base/run.ts";
import type { Reservation } from "../base/starts.ts";
import { holdsClaim, renewClaim } from "../base/claims.ts";
import { type Landing, taskOrNull } from "../base/landing.ts";
import { isTaskOfTitle, stampOf } from "../base/ownership.ts";

/** What the landing queue has under the job's id. */
export interface Key {
  /** The job's own task. Its own claim is not shown. */
  readonly task: TaskStatusDocument | null;
  /** The number of another job's task that keeps the id. */
  readonly usedBy: number | null;
  /** The job's new task takes the key over from an earlier one. */
  readonly replaces: boolean;
}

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
  /** The job's text has the note of a retry. */
  readonly hasNote: boolean;
  readKey(): Promise<Key>;
  /** @throws if the job has been cancelled, or has gone to another worker */
  assertHeld(): Promise<void>;
  /** @param forMs 0 lets others repair the task */
  renewClaim(forMs?: number): Promise<void>;
  tell(kind: RunEvent["kind"], text: string): void;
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
  const text = new TextDecoder().decode(message.data);
  const hasNote = withoutNotes(text) !== text;

  async function assertHeld(): Promise<void> {
    await context.renew?.();
    signal.throwIfAborted();
  }

  async function readKey(): Promise<Key> {
    const task = await taskOrNull(landing, id);
    if (task === null) return { task, usedBy: null, replaces: false };
    const stamp = await stampOf(landing, task, record);
    const item = run.listed.get(id);
    const isListed = stamp !== "own" && item !== undefined &&
      await isTaskOfTitle(landing, task, item);
    const owner = ownerOf(task, { stamp, job: record.job, hasNote, isListed });
    if (owner === "replaced") return { task: null, usedBy: null, replaces: true };
    if (owner === "other") return { task: null, usedBy: task.number, replaces: false };
    const isOwnClaim = task.claimedBy !== null &&
      await landing.withOrigin((origin) => holdsClaim(origin, queue, token));
    return {
      task: isOwnClaim ? { ...task, claimedBy: null } : task,
      usedBy: null,
      replaces: false,
    };
  }

  return {
    ...{ run, record, message, context, signal, landing, hasNote, readKey, assertHeld },
    place: openWorkplace(run, record, {
      ...options,
      onProgress: (event) => onProgress?.({ ...event, id }),
    }),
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
