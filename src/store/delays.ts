/**
 * Delayed messages. The due time is kept in the pending reference's note, as `{ notBefore }`. Versions before 0.3
 * refuse a state with an unknown field but accept any note, so they can still use the store. They ignore the delay.
 */
import { AgentqError } from "../errors.ts";
import { compareReferences, setSlot, type StoreState } from "./state/state.ts";
import type { StoreContext, Transaction } from "./state/transaction.ts";
import type { Reference } from "./types.ts";

/** The fields that delay a pending reference until `notBefore`, in Unix milliseconds. @throws `usage` */
export function delayFields(notBefore: number | undefined): Pick<Reference, "owner"> {
  if (notBefore === undefined) return {};
  if (Number.isFinite(notBefore)) return { owner: { notBefore } };
  throw new AgentqError("usage", "notBefore must be a time in Unix milliseconds", {
    hint: "Pass a number, such as Date.now() + 60_000.",
  });
}

/** When a pending reference is due, or null if it is not delayed. */
export function dueTime({ owner }: Reference): number | null {
  const time = (owner as { notBefore?: unknown } | null | undefined)?.notBefore;
  return typeof time === "number" ? time : null;
}

/** The delayed messages whose time has come, earliest first. */
export function dueMessages(
  context: StoreContext,
  state: StoreState,
  queue: string,
): [id: string, reference: Reference][] {
  let now: number | undefined;
  const due: [string, Reference][] = [];
  state.queues.get(queue)?.slots.forEach(({ pending }, id) => {
    const time = pending && dueTime(pending);
    if (time === null) return;
    now ??= context.platform.now?.() ?? Date.now();
    if (time <= now) due.push([id, pending!]);
  });
  return due.sort(([, a], [, b]) => dueTime(a)! - dueTime(b)! || compareReferences(a, b));
}

/** Moves the due messages to the end of the queue, behind the `ordinal` messages that this transaction put there. */
export function promoteDue(transaction: Transaction, queue: string, ordinal = 0): void {
  const { context, state, revision } = transaction;
  for (const [id, { owner: _delay, ...reference }] of dueMessages(context, state, queue)) {
    transaction.change();
    setSlot(state, queue, id, { pending: { ...reference, seq: revision, ordinal: ordinal++ } });
  }
}
