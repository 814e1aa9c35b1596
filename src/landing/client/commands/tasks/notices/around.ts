/** What `submit` and `sync` do for the worktree's other tasks, before and after their own work. */
import { isAgentqError } from "../../../../../errors.ts";
import { isAncestor } from "../../../../../git/history/history.ts";
import type { Oid } from "../../../../../git/types.ts";
import { systemClock } from "../../../../../platform/clock.ts";
import { isReadOnly } from "../../../../../platform/fs/read-only.ts";
import type { Context } from "../../../call/context.ts";
import { endLineIfLeft, noteLine } from "../../../call/line.ts";
import type { Call } from "../../../call/options.ts";
import { openSession } from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";
import type { Ending } from "../../../submission/ending.ts";
import { needsSync } from "../../../../queue/chain/reasons.ts";
import { markSeen } from "../../../../clone/tasks/events.ts";
import { holds } from "../../../../clone/tasks/holdings.ts";
import { withWarnings } from "../../../../reports/documents/documents.ts";
import type { ResultDocument } from "../../../../reports/documents/schemas.ts";
import { fieldsFor } from "../../../../clone/tasks/naming.ts";
import {
  alertOf,
  awaitsApproval,
  hasUnseenRefusal,
  hasUntoldAlert,
  isOpen,
  lastTicket,
  type Task,
} from "../../../../clone/tasks/task.ts";
import type { SyncDocument } from "../../../../clone/working-copy/schemas.ts";
import { readNotes, writeNotes } from "../../../../clone/working-copy/switch/notes.ts";
import { callOn, ownTasks } from "../shared/find.ts";
import { refreshFrom, refreshWaiting, unseenRefusals } from "./reminders.ts";

interface SubmitOptions {
  readonly message?: string | undefined;
  readonly candidate?: string | undefined;
  readonly pr?: number | undefined;
  readonly replace?: number | string | undefined;
  readonly noWait: boolean;
  readonly background?: boolean | undefined;
}

const isOfHead = (context: Context, { candidate, pr }: SubmitOptions): boolean =>
  context.repository().workTree !== null && candidate === undefined && pr === undefined;

export async function beforeSubmit(context: Call<unknown>, options: SubmitOptions): Promise<void> {
  const notes = isOfHead(context, options) ? readNotes(context.repository()) : null;
  if (notes?.restored) {
    (await import("../repair/detour.ts")).refuseRepeatedRepair(
      tasksOf(context),
      options.message ?? null,
    );
  }
  if (options.replace === undefined && notes?.detour?.draft) {
    await (await import("../repair/carry.ts")).assertFixIsHere(context);
  }
  // A background submit ends with an offer, which has the failure's output too.
  if (!options.background && ownTasks(context).some(hasUntoldAlert)) {
    await (await import("./alerts.ts")).warnOfFailures(context);
  }
}

/** The ending's document, with the news of the other tasks. @param began on the monotonic clock */
export async function withNews(
  context: Call<unknown>,
  options: SubmitOptions,
  { document, pending }: Ending,
  began: number,
): Promise<ResultDocument> {
  const repository = context.repository();
  if (isOfHead(context, options) && !isReadOnly(repository.gitDir)) {
    writeNotes(repository, { ...readNotes(repository), restored: undefined });
    endLineIfLeft(context);
  }
  const advisesWait = options.background === true && document.reason === "queued";
  const left = advisesWait ? pending : undefined;
  if (left) await refreshFrom(context, left.queued.session);
  const isFresh = options.noWait || left !== undefined;
  if (document.ticket !== null) await refreshWaiting(context, document.task, isFresh);
  const reminders = unseenRefusals(context, document.task, advisesWait);
  for (const reminder of reminders) context.progress.warn(reminder);
  const hasNews = reminders.length > 0 || ownTasks(context).some(alertOf);
  if (left && (hasNews || left.queued.ticket > left.queued.session.snapshot.next)) {
    const { offerAfterSubmit } = await import("./submit-offer.ts");
    const offer = await offerAfterSubmit(context, left, systemClock.monotonic() - began);
    return withWarnings({ ...document, ...offer }, reminders);
  }
  return withWarnings(document, reminders);
}

/** The draft comes back only after the report, because until then a repeated call finds its ticket by HEAD. */
export async function afterReport(
  context: Call<unknown>,
  options: SubmitOptions,
  document: ResultDocument,
): Promise<ResultDocument> {
  if (!isOfHead(context, options) || document.outcome === "refused") return document;
  if (!readNotes(context.repository()).detour) return document;
  const { endDetour } = await import("../repair/detour.ts");
  const note = await endDetour(context, document.task, options.message ?? null).catch((error) => {
    if (!isAgentqError(error)) throw error;
    return `this worktree stays on the repair: ${error.message}`;
  });
  if (note === null) return document;
  context.progress.remedy(note);
  return withWarnings(document, [note]);
}

/** @param setAside the commits that the agent has named. Dropping all of a refused task gives it up. */
export async function afterSync(
  context: Call<unknown>,
  document: SyncDocument,
  setAside: readonly Oid[],
): Promise<SyncDocument> {
  const { outcome, before } = document;
  const { objects } = context.repository();
  const isDiscarded = outcome === "discarded";
  if (isDiscarded) await noteLine(context);
  await refreshWaiting(context);
  function isDropped({ commits, head }: Task): boolean {
    const held = [head, ...commits].filter((oid) =>
      objects.has(oid) && isAncestor(objects, oid, before!)
    );
    return held.length > 0 &&
      held.every((oid) =>
        isDiscarded || setAside.includes(oid) || objects.commitInfo(oid).parents.length > 1
      );
  }
  if (before !== null && (isDiscarded || setAside.length > 0)) {
    const { endRepairs, giveUp } = await import("../shared/withdraw.ts");
    for (const task of ownTasks(context)) {
      if (!isOpen(task) || lastTicket(task).reason === null || !isDropped(task)) continue;
      // The agent may have discarded its files in the belief that the task would land.
      if (
        isDiscarded && task.mark === undefined && (hasUnseenRefusal(task) || awaitsApproval(task))
      ) continue;
      await giveUp(context, await openSession(callOn(context, task)), task.name);
    }
    if (isDiscarded) await endRepairs(context);
    const { acknowledgeCancelled } = await import("./cancelled.ts");
    await acknowledgeCancelled(context, isDiscarded ? undefined : isDropped);
  }
  const open = ownTasks(context).filter(isOpen);
  // A rebuild repairs these refusals, so a reminder would only lead away from the next submit.
  if (document.saved && before !== null && !isDiscarded) {
    for (const task of open.filter((one) => needsSync(lastTicket(one).reason))) {
      if (holds(context.repository(), before, task.head)) await markSeen(tasksOf(context), task);
    }
  }
  const unlanded = document.unlanded?.map((one) => {
    const task = open.find(({ commits }) => commits.includes(one.commit));
    return task ? { ...one, ...fieldsFor(task) } : one;
  });
  return {
    ...document,
    ...unlanded && { unlanded },
    warnings: [...document.warnings, ...unseenRefusals(context)],
  };
}
