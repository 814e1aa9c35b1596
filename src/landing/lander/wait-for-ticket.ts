/** Waits for one ticket's result, and lands the tickets ahead of it. */
import { AgentqError } from "../../errors.ts";
import type { Oid } from "../../git/types.ts";
import { numberOf, type ResultEntry } from "../chain/chain.ts";
import { readControl } from "../lease/control.ts";
import { createParticipant, type ElectionOptions, isProgress, isUnfinished } from "./election.ts";
import { createReader, createRetryPolicy, isTransient } from "./polling.ts";
import { type Queue, readSnapshot, type Snapshot, unknownTicket } from "../chain/snapshot.ts";
import { createProgressReporter } from "./progress.ts";

/** A ticket counts as lost after it has been missing for this long. */
const MISSING_MS = 10_000;

/**
 * Waits for the result of `ticket`, landing meanwhile. Returns null after `timeout` milliseconds,
 * and the ticket stays queued. If `begin` is null, it reads the first snapshot itself.
 * `client.wait()` does the same with less set-up.
 *
 * @example
 * ```ts
 * import { type Queue, waitForTicket } from "agentq";
 *
 * declare const queue: Queue;
 * declare const options: Parameters<typeof waitForTicket>[3];
 * const result = await waitForTicket(queue, null, 7, { ...options, timeout: 60_000 });
 * console.log(result?.message.reason ?? "still queued");
 * ```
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
    /** Receives the refusals of other tickets that this call publishes, because nobody may be waiting for them. */
    readonly onNote?: (text: string) => void;
  },
): Promise<ResultEntry | null> {
  const { clock } = options;
  const deadline = clock.monotonic() + options.timeout;
  const timeUp = new AbortController();
  const ended = new AbortController();
  const signal = AbortSignal.any([options.signal, timeUp.signal]);
  const bounded: ElectionOptions = {
    ...options,
    signal,
    onProgress: (text) => {
      options.onProgress?.(text);
      options.onWaiting?.(text);
    },
    onResult: (entry) => {
      options.onResult?.(entry);
      if (numberOf(entry) !== ticket && !entry.message.landed) {
        options.onNote?.(refusal(queue, entry));
      }
    },
  };
  const participant = createParticipant(queue, bounded);
  const read = createReader(queue, bounded);
  const landing = createRetryPolicy(bounded, isTransient);
  const report = createProgressReporter(bounded);
  void clock.sleep(options.timeout, ended.signal).then(() => timeUp.abort(new TimeUp()), () => {});
  const sleep = (snapshot: Snapshot) =>
    participant.sleep(snapshot, { until: ticket }, Math.max(0, deadline - clock.monotonic()));
  let snapshot = begin;
  try {
    snapshot ??= await read();
    if (ticket > numberOf(snapshot.queue) && options.candidate === undefined) {
      throw unknownTicket(ticket, snapshot);
    }
    let candidate = options.candidate;
    let missingSince: number | null = null;
    /** The queue's head when the number was last known to belong to this ticket. */
    let seen = ticket <= numberOf(snapshot.queue) ? snapshot.queue : null;
    for (;;) {
      // Replicas and caches in front of a server may be behind for a while.
      if (ticket <= numberOf(snapshot.queue)) missingSince = null;
      else {
        missingSince ??= clock.monotonic();
        seen = null;
        const missing = clock.monotonic() - missingSince;
        const late = clock.monotonic() >= deadline;
        if (missing >= (late ? MISSING_MS / 2 : MISSING_MS)) {
          throw lostTicket(ticket, snapshot.queueHead === null);
        }
        if (late) return null;
        await sleep(snapshot);
        snapshot = await read();
        continue;
      }
      let fresh: Snapshot | null = null;
      let pause = 0;
      try {
        const late = clock.monotonic() >= deadline;
        if (
          numberOf(snapshot.done) > ticket ||
          (numberOf(snapshot.done) === ticket &&
            (late || !await isUnfinished(queue, snapshot, options.signal)))
        ) {
          const result = await queue.chains.find("done", snapshot.done!, ticket, options.signal);
          if (candidate !== undefined && result.message.candidate !== candidate) {
            throw lostTicket(ticket);
          }
          return result;
        }
        // If the queue was restored from a backup, another submission may have this number now.
        const head = snapshot.queue!;
        const wasRewound = seen === null ||
          head.oid !== seen.oid && numberOf(head) <= numberOf(seen);
        if (candidate !== undefined && wasRewound) {
          const entry = await queue.chains.find("queue", head, ticket, options.signal);
          if (entry.message.candidate !== candidate) throw lostTicket(ticket);
        }
        seen = head;
        if (late) return null;
        candidate ??= (await queue.chains.find("queue", snapshot.queue!, ticket, options.signal))
          .message.candidate as Oid;
        const turn = await participant.turn(snapshot, { until: ticket });
        const { cancelled } = await readControl(queue, snapshot.lock, signal);
        if (cancelled.includes(ticket)) {
          bounded.onProgress?.(
            `ticket ${ticket} is cancelled; the result is recorded when it reaches the front of the queue`,
          );
        } else report(turn, snapshot, ticket);
        if (isProgress(turn)) fresh = await readSnapshot(queue, signal);
        landing.reset();
      } catch (error) {
        pause = landing.retry(error);
      }
      if (fresh === null && pause === 0) await sleep(snapshot);
      snapshot = fresh ?? await read(pause);
    }
  } catch (error) {
    if (!timeUp.signal.aborted || options.signal.aborted) throw error;
    return null;
  } finally {
    ended.abort();
    await participant.close(snapshot?.next ?? 0);
  }
}

function refusal(queue: Queue, { message: { ticket, candidate, reason } }: ResultEntry): string {
  return `ticket ${ticket}: refused ${candidate.slice(0, 12)}: ${reason} ` +
    `(agentq show ${ticket}${
      queue.options ?? ""
    }); a later ticket that contains the commit can still land it`;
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
  const at = queue.options ?? "";
  return new AgentqError(
    "ticket-unknown",
    `ticket ${ticket} now belongs to another submission: ${
      candidate.slice(0, 12)
    }, which this machine submitted under that number, ` +
      "is not in the queue any more",
    {
      hint:
        `Submit ${candidate} again (agentq submit --candidate ${candidate}${at}). To see the other submission, run agentq show ${ticket}${at}.`,
      details: { ticket, candidate, lost: true },
    },
  );
}

class TimeUp extends Error {
  constructor() {
    super("the wait timed out");
  }
}
