/** Waits for one ticket's result, and lands the tickets ahead of it. */
import { spell } from "../../../advice/spell.ts";
import { AgentqError } from "../../../errors.ts";
import { shortOid } from "../../../git/objects/oid.ts";
import type { Oid } from "../../../git/types.ts";
import { numberOf, type ResultEntry, type TicketEntry } from "../../queue/chain/chain.ts";
import { findResult } from "../../queue/chain/early.ts";
import { REASONS } from "../../queue/chain/reasons.ts";
import { type Queue, type Snapshot, unknownTicket } from "../../queue/chain/snapshot.ts";
import { runLander } from "./lander.ts";
import type { ElectionOptions } from "./lander-options.ts";
import type { Session } from "./session.ts";
import { taskOrTicketName } from "../../queue/chain/task-names.ts";

/** A ticket counts as lost after it has been missing for this long. */
const MISSING_MS = 10_000;
const TIME_UP = "the wait timed out";

/**
 * Waits for the result of `ticket`, landing meanwhile. Returns null after `timeout` milliseconds,
 * and the ticket stays queued. If `begin` is null, it reads the first snapshot itself.
 * `client.wait()` does the same with less set-up.
 * @throws `ticket-unknown` if the ticket is not in the queue, and any error that stops a lander (`branch-rewound`)
 */
export async function waitForTicket(
  queue: Queue,
  begin: Snapshot | null,
  ticket: number,
  options: ElectionOptions & {
    readonly timeout: number;
    /** The ticket's candidate. It is read from the queue if omitted. */
    readonly candidate?: Oid;
    /** Receives a description of the current wait or activity whenever it changes. */
    readonly onWaiting?: (text: string) => void;
    /** Receives the ticket once it has been read. */
    readonly onTicket?: (entry: TicketEntry) => void;
    /** Return as soon as there is nothing to do but wait. The runs that were started go on. */
    readonly background?: boolean | undefined;
    /** Ends the wait early, as a timeout does. */
    readonly stopsAt?: ((snapshot: Snapshot) => boolean) | undefined;
    /** Receives the refusals of other tickets that this call publishes, because nobody may be waiting for them. */
    readonly onNote?: (text: string) => void;
  },
): Promise<ResultEntry | null> {
  const { clock } = options;
  const deadline = clock.monotonic() + options.timeout;
  const timeUp = new AbortController();
  const timedOut = new Error(TIME_UP);
  const ended = new AbortController();
  const signal = AbortSignal.any([options.signal, timeUp.signal]);
  let result = null as ResultEntry | null;
  let retried = null as AgentqError | null;
  const bounded: Session["options"] = {
    ...options,
    until: ticket,
    signal,
    onProgress: (text, shown) => {
      options.onProgress?.(text, shown);
      options.onWaiting?.(text);
    },
    onRefusal: (error) => {
      retried = error;
      options.onRefusal?.(error);
    },
    onResult: (entry) => {
      options.onResult?.(entry);
      if (numberOf(entry) === ticket) result = entry;
      else if (!entry.message.landed && !isBlocked(entry)) {
        options.onNote?.(refusal(queue, entry));
      }
    },
  };
  let { candidate } = options;
  let latest = null as Snapshot | null;
  let missingSince: number | null = null;
  /** The queue's head when the number was last known to belong to this ticket. */
  let seen: Snapshot["queue"] = null;

  async function onSnapshot(snapshot: Snapshot): Promise<boolean> {
    const head = snapshot.queue;
    const isLate = clock.monotonic() >= deadline;
    if (head === null || ticket > numberOf(head)) {
      if (candidate === undefined) throw unknownTicket(ticket, snapshot);
      // Replicas and caches in front of a server may be behind for a while.
      [missingSince, seen] = [missingSince ?? clock.monotonic(), null];
      if (clock.monotonic() - missingSince < MISSING_MS / (isLate ? 2 : 1)) return false;
      throw lostTicket(ticket, snapshot.queueHead === null);
    }
    const found = await findResult(queue, snapshot, ticket, options.signal);
    // If the queue was restored from a backup, another submission may have this number now.
    const isDoubtful = seen === null || head.oid !== seen.oid && numberOf(head) <= numberOf(seen);
    const queued = !found && isDoubtful
      ? await queue.chains.find("queue", head, ticket, options.signal)
      : null;
    if (queued) options.onTicket?.(queued);
    const entry = found ?? queued;
    if (entry && entry.message.candidate !== (candidate ??= entry.message.candidate)) {
      throw lostTicket(ticket);
    }
    [result, missingSince, seen, latest] = [found, null, head, snapshot];
    if (isLate) timeUp.abort(timedOut);
    else if (options.stopsAt?.(snapshot)) timeUp.abort(new Error(TIME_UP));
    return true;
  }

  void clock.sleep(options.timeout, ended.signal).then(() => timeUp.abort(timedOut), () => {});
  try {
    await runLander(queue, begin, bounded, {
      onSnapshot,
      // The step may have found a suspect, whose author should not have to wait for the next poll.
      endsAt: ({ why }) =>
        why === "until" || options.background === true ||
        latest !== null && options.stopsAt?.(latest) === true,
    });
  } catch (error) {
    if (!timeUp.signal.aborted || options.signal.aborted) throw error;
    // A short timeout must not hide a refusal that may be permanent.
    if (retried && result === null && timeUp.signal.reason === timedOut) throw retried;
  } finally {
    ended.abort();
  }
  return result;
}

/** Such a refusal only follows from another one, which should be read first. The task below may also have been reopened. */
const isBlocked = ({ message: { reason, agentq } }: ResultEntry): boolean =>
  reason === REASONS.blocked || reason === REASONS.holdsCancelled && agentq?.number !== undefined;

function refusal(
  queue: Queue,
  { message: { ticket, candidate, reason, agentq } }: ResultEntry,
): string {
  return `${taskOrTicketName(agentq?.number, ticket)}: refused ${shortOid(candidate)}: ${reason} ` +
    `(${spell("show", ticket, queue.flags)})`;
}

/** The error for a ticket that left the queue. `gone` means that the origin shows no queue. */
function lostTicket(ticket: number, gone = false): AgentqError {
  const why = gone
    ? "the origin shows no queue, so it was restored to an earlier state or it hides the queue's refs"
    : "the origin was restored to an earlier state";
  return new AgentqError(
    "ticket-unknown",
    `ticket ${ticket} is not in the queue any more: ${why}`,
    {
      hint: `Submit the commit again${
        gone ? ". If the refs are hidden, use another --namespace" : ""
      }.`,
      details: { ticket, lost: true },
    },
  );
}

/** The error for a ticket number that was reused after the origin was restored from a backup. */
export function anothersTicket(queue: Queue, ticket: number, candidate: Oid): AgentqError {
  return new AgentqError(
    "ticket-unknown",
    `ticket ${ticket} now belongs to another submission: ${
      shortOid(candidate)
    }, which this machine submitted under that number, ` +
      "is not in the queue any more",
    {
      hint: `Submit ${candidate} again (${
        spell("submit", { candidate }, queue.flags)
      }). To see the other submission, run ${spell("show", ticket, queue.flags)}.`,
      details: { ticket, candidate, lost: true },
    },
  );
}
