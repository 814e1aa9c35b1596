/** Delivers the submissions that wait in the outbox. */
import { ownTicketName } from "../../call/ticket-name.ts";
import { stateOf } from "../../../clone/outbox/state.ts";
import type { AgentqError } from "../../../../errors.ts";
import { shortOid } from "../../../../git/objects/oid.ts";
import type { Oid } from "../../../../git/types.ts";
import { systemClock } from "../../../../platform/clock.ts";
import { readSnapshot, type Snapshot } from "../../../queue/chain/snapshot.ts";
import type { Order } from "../../../clone/outbox/in-order.ts";
import { isForQueue, isFromHere } from "../../../clone/outbox/matching.ts";
import type { Outbox, SubmissionRecord } from "../../../clone/outbox/submissions.ts";
import type { WaitBudget } from "../../../clone/outbox/wait-for-holder.ts";
import type { FlushDocument } from "../../../reports/documents/schemas.ts";
import { type Context, type DeliveryLimit, toAgentqError } from "../../call/context.ts";
import { cloneHere, type LandingSession, placeOfQueue, warnOfDamaged } from "../../call/session.ts";
import { warnOfElsewhere, warnOfUnfinished } from "./warnings.ts";
import { isHeldBack } from "../../../clone/tasks/faults.ts";
import { listTasks } from "../../call/tasks.ts";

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
  { except, budget, limit = context.deliveryLimit, listed, heedsFaults }: {
    /** Leaves out what the origin has rejected, or has asked to be sent later. */
    readonly heedsFaults?: boolean;
    readonly except?: Oid;
    readonly budget?: WaitBudget;
    readonly limit?: DeliveryLimit | undefined;
    readonly listed?: readonly SubmissionRecord[];
  } = {},
): Promise<Delivery> {
  const place = placeOfQueue(context, session.queue);
  const all = listed ?? await submissions.list({ undelivered: true });
  warnOfElsewhere(context, all, place);
  warnOfDamaged(context, submissions);
  const isCallers = (one: SubmissionRecord) => one.candidate === except && isFromHere(one, place);
  const waiting = all.filter((one) => isForQueue(one, place));
  const tasks = heedsFaults && waiting.length > 0 ? listTasks(context) : [];
  const due = waiting.filter((one) => stateOf(one) === "saved" && !isHeldBack(tasks, one));
  const others = waiting.filter((one) => stateOf(one) === "unconfirmed" && !isCallers(one));
  await warnOfUnfinished(context, submissions, others);
  if (due.length === 0) return { snapshot: session.snapshot, failed: [], obstacle: null };
  const at = due.findIndex(isCallers);
  const behind = at < 0 ? [] : due.splice(at).filter((one) => !isCallers(one));
  const order = await orderOf(context, submissions, budget ?? (limit && { left: limit.msLeft() }));
  const failed = await deliverEach(context, session, submissions, order, due, limit);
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
  const { inOrder } = await import("../../../clone/outbox/in-order.ts");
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
  limit?: DeliveryLimit,
): Promise<FlushDocument["kept"]> {
  const { deliverOne, NOT_ADMITTED } = await import("./saved-record.ts");
  const failed: FlushDocument["kept"] = [];
  const delivered = new Set<string>();
  const here = cloneHere(context);
  for (const record of records) {
    const deliver = (call: Context) => deliverOne(call, session, submissions, record);
    try {
      const one = await order.inTurn(
        record,
        () => limit ? limit.run(context, deliver) : deliver(context),
        isFromHere(record, here),
      );
      // Two records that turned out to be one submission are delivered once.
      if (one !== null && !delivered.has(one.submission)) {
        delivered.add(one.submission);
        context.progress.line(
          `delivered ${shortOid(record.candidate)} from the outbox as ${
            ownTicketName(context, session.queue, one.ticket)
          } of ${one.branch}`,
        );
      }
    } catch (error) {
      context.signal.throwIfAborted();
      const { code, message, hint } = toAgentqError(error);
      context.progress.warn(
        `${shortOid(record.candidate)} can't be delivered and stays in the outbox: ${message}` +
          (["store-locked", ...NOT_ADMITTED].includes(code) ? `. ${hint}` : ""),
      );
      const { submission, candidate } = record;
      failed.push({ submission, candidate, error: { code, message, hint } });
    }
  }
  return failed;
}
