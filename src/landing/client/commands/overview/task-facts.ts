/** What `show` says about the task of a ticket. */

import { shellWord } from "../../../../advice/shell-word.ts";
import { type Context } from "../../call/context.ts";
import { type LandingSession, stateOrNull, ticketEntry } from "../../call/session.ts";
import { type TicketEntry } from "../../../queue/chain/chain-entry.ts";
import { numberOf } from "../../../queue/chain/chain.ts";
import { findResult } from "../../../queue/chain/early.ts";
import { type Ticket } from "../../../queue/chain/message-schemas.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";
import { readControl } from "../../../queue/lease/control.ts";
import { runsInProgress } from "../../../reports/activity.ts";
import { type ShowDocument } from "../../../reports/schemas.ts";
import { localRuns } from "../../../reports/surroundings.ts";
import { union } from "../../../clone/tasks/inherit.ts";
import { originalOf } from "../../../clone/tasks/alternatives.ts";
import { parentLink } from "../../../clone/tasks/ledger/derive.ts";
import type { TaskStatusDocument } from "../../../clone/tasks/ledger/schema.ts";
import { tasksOfResults } from "./task-documents.ts";

type TaskFacts = Pick<
  ShowDocument,
  "number" | "continuesAs" | "latest" | "checking" | "parent" | "overrides" | "taskStatus"
>;

export async function taskFactsOf(
  context: Context,
  session: LandingSession,
  { message }: TicketEntry,
  state: ShowDocument["state"],
): Promise<TaskFacts> {
  const { snapshot } = session;
  const { ticket, agentq: terms } = message;
  const termsOf = async (number: number): Promise<Ticket["agentq"]> =>
    (await ticketEntry(context, session, number)).message.agentq;
  const facts: TaskFacts = {};
  if (terms?.task !== undefined) facts.number = terms.follows?.first ?? ticket;
  const original = originalOf({ ticket, after: terms?.after })!;
  const below = parentLink((original < ticket ? await termsOf(original) : terms)?.after)?.ticket;
  if (below !== undefined && below < ticket) {
    facts.parent = (await termsOf(below))?.follows?.first ?? below;
  }

  const hasStopped = state === "refused" || state === "cancelled";
  // A ticket without a task has one only if somebody has taken it over.
  const mayGoOn = hasStopped && ticket < numberOf(snapshot.queue);
  const [task] = terms?.task !== undefined || mayGoOn
    ? await tasksOfResults(context, session, [message])
    : [];
  if (task) facts.taskStatus = task;
  const deciding = hasStopped && task ? task.ticket : ticket;
  if (task && deciding !== ticket) {
    const own = task.includedIn === null ? deciding : task.tickets.at(-1)!.ticket;
    if (own !== ticket && (await termsOf(own))?.task !== undefined) facts.continuesAs = own;
    facts.latest = await latestOf(context, session, task);
  }

  const overrides = union(overridesIn(terms), facts.latest && overridesIn(await termsOf(deciding)));
  if (overrides.length > 0) facts.overrides = overrides;
  const isQueued = facts.latest ? facts.latest.reason === null : !hasStopped && state !== "landed";
  if (isQueued && await isChecking(context, session, deciding)) facts.checking = true;
  return facts;
}

const overridesIn = (terms: Ticket["agentq"]): string[] => [
  ...(terms?.accepts ?? []).map((id) => `--accept ${id}`),
  ...(terms?.drops ?? []).map((path) => `--drop ${shellWord(path)}`),
];

async function latestOf(
  context: Context,
  session: LandingSession,
  { ticket, state, reason, landed }: TaskStatusDocument,
): Promise<TaskFacts["latest"]> {
  if (landed === null) {
    return { ticket, reason: state === "cancelled" ? REASONS.cancelled : reason, landed };
  }
  // Only the branch's history shows a revert that bypassed the queue.
  const { tip } =
    (await findResult(session.queue, session.snapshot, ticket, context.signal))!.message;
  const { howUndone } = await import("../../submission/conclude/standing.ts");
  const undone = await howUndone(context, session, { ticket, tip, landed });
  return { ticket, reason, landed, ...(undone && { undone: undone.how }) };
}

async function isChecking(
  context: Context,
  { queue, snapshot }: LandingSession,
  ticket: number,
): Promise<boolean> {
  const { signal } = context;
  const state = stateOrNull(context);
  const own = state === null ? null : await localRuns(state, queue);
  const control = await readControl(queue, snapshot.lock, signal);
  const runs = await runsInProgress(queue, snapshot, control, { localRuns: own ?? [], signal });
  return runs.some(({ first, last, expiresAt }) =>
    first <= ticket && ticket <= last && Date.now() <= (expiresAt ?? Infinity)
  );
}
