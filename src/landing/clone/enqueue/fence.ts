/**
 * Lets only one repair of a ticket into the queue. A ticket is pushed only if its task has none that its submitter has
 * not seen. The check reads the snapshot that the push compares and swaps, so it is atomic.
 */
import { AgentqError, isAgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import { numberOf } from "../../queue/chain/chain.ts";
import { readDecisions } from "../../queue/chain/decision-log.ts";
import { describeClosing } from "../../queue/chain/decision-text.ts";
import { type Closing, isClosing } from "../../queue/chain/decisions.ts";
import type { Follows } from "../../queue/chain/message-schemas.ts";
import { CHECKPOINT_EVERY } from "../../queue/chain/names.ts";
import { ticketsFrom } from "../../queue/chain/read-ahead.ts";
import type { Queue, Snapshot } from "../../queue/chain/snapshot.ts";
import type { Draft } from "../outbox/request.ts";
import { originalOf } from "../tasks/alternatives.ts";
import type { QueueView } from "../tasks/ledger/read.ts";
import type { Selection } from "../tasks/ledger/recall.ts";
import type { TicketRow } from "../tasks/ledger/rows.ts";

const PAGE = 250;

/** Whether another clone has repaired the task or given it up, so that this one's ticket was not queued. */
export const isFenced = (error: unknown): boolean =>
  isAgentqError(error, "task-taken", "task-cancelled");

type Terms = Pick<TicketRow, "ticket" | "task" | "key" | "follows">;

/** The first matching ticket from `first` on. Far back, only the selected tasks are searched. */
async function findTicket(
  { queue, snapshot }: QueueView,
  first: number,
  selection: Selection,
  matches: (terms: Terms) => boolean,
  signal: AbortSignal | undefined,
): Promise<number | undefined> {
  if (snapshot.checkpointHead && snapshot.next - first > CHECKPOINT_EVERY) {
    const { readLedger } = await import("../tasks/ledger/recall.ts");
    const { records } = await readLedger({ queue, snapshot }, {
      ...selection,
      state: null,
      signal,
    });
    return records.tickets.find((row) => row.ticket >= first && matches(row))?.ticket;
  }
  for (; first <= numberOf(snapshot.queue); first += PAGE) {
    const found = (await ticketsFrom(queue, snapshot, first, PAGE, signal))
      .find(({ message: { ticket, agentq } }) => matches({ ...agentq, ticket }));
    if (found) return numberOf(found);
  }
  return undefined;
}

export async function objectionOfFence(
  queue: Queue,
  snapshot: Snapshot,
  draft: Draft,
  signal?: AbortSignal,
): Promise<AgentqError | null> {
  const { task, follows } = draft;
  if (follows === undefined) return await objectionToKey(queue, snapshot, draft, signal);
  const ticket = await findTicket(
    { queue, snapshot },
    follows.last + 1,
    { tickets: [follows.first] },
    (later) => later.task === task || later.follows?.first === follows.first,
    signal,
  );
  if (ticket !== undefined) {
    return new AgentqError(
      "task-taken",
      `nothing was queued: task ${follows.first} has just been queued again from elsewhere, as ticket ${ticket}`,
      { details: { ticket } },
    );
  }
  const closing = await closingOf(queue, snapshot, follows, signal);
  if (closing) {
    return new AgentqError("task-cancelled", `nothing was queued: ${describeClosing(closing)}`);
  }
  // A repair can bring the task its key.
  return draft.keyFreeBelow === undefined
    ? null
    : await objectionToKey(queue, snapshot, draft, signal);
}

/** A key starts only one task. */
async function objectionToKey(
  queue: Queue,
  snapshot: Snapshot,
  { task, key, keyFreeBelow = 0 }: Draft,
  signal?: AbortSignal,
): Promise<AgentqError | null> {
  if (key === undefined) return null;
  const isRival = (other: Terms): boolean => other.key === key && other.task !== task;
  const ticket = await findTicket(
    { queue, snapshot },
    keyFreeBelow,
    { keys: [key] },
    isRival,
    signal,
  );
  if (ticket === undefined) return null;
  return new AgentqError(
    "task-taken",
    `nothing was queued: ticket ${ticket} has the key ${JSON.stringify(key)}`,
    { details: { ticket } },
  );
}

/** The decision that has ended the task, unless the new ticket revives it. It may name any alternative of the ticket. */
export async function closingOf(
  queue: Queue,
  snapshot: Snapshot,
  { first, last, unlessClosed: ticket }: Follows,
  signal?: AbortSignal,
): Promise<Closing | null> {
  const newest = Math.min(last, numberOf(snapshot.queue));
  if (ticket === undefined || ticket > newest) return null;
  const range = Array.from({ length: newest - first + 1 }, (_, index) => first + index);
  const { decisions } = await readDecisions(queue, snapshot, signal, range);
  const closings = decisions.filter(isClosing)
    .filter((one) => first <= one.ticket && one.ticket <= newest);
  if (closings.length === 0) return null;

  async function read(number: number): Promise<{ candidate: Oid; original: number }> {
    const { message } = await queue.chains.find("queue", snapshot.queue!, number, signal);
    const original = originalOf({ ticket: number, after: message.agentq?.after })!;
    return { candidate: message.candidate, original };
  }
  const { original } = await read(ticket);
  for (const closing of closings.filter((one) => one.ticket >= original)) {
    const closed = await read(closing.ticket);
    if (closed.original === original && closed.candidate === closing.candidate) return closing;
  }
  return null;
}
