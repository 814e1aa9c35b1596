/** Copies refusals and first failures into the tasks' records, where the hook and later commands find them without asking the origin. */
import { recordForTicket, recordResult, taskQueueOf } from "../../../clone/tasks/events.ts";
import type { TaskStore } from "../../../clone/tasks/store.ts";
import type { TaskEvent, TicketKey } from "../../../clone/tasks/task-event.ts";
import type { Car } from "../../../lander/train/cars.ts";
import { excerptOf, loneFailureOf } from "../../../lander/train/unconfirmed.ts";
import type { FailureWatch } from "../../../lander/train/watch-failure.ts";
import type { ResultEntry } from "../../../queue/chain/chain.ts";
import { findResult, hasResult } from "../../../queue/chain/early.ts";
import type { Queue, Snapshot } from "../../../queue/chain/snapshot.ts";

/** A failure that is settled sooner after its run began needs no notice before its result. */
const ALERT_AFTER_MS = 2000;

/** It ignores errors, because `wait` reads every result again. */
export interface RefusalRecorder {
  /** Starts to record those of the tickets that the snapshot shows to be refused. */
  notice(snapshot: Snapshot, tickets: readonly number[]): void;
  /** Starts to record that a ticket has failed alone on the tip, or that such a failure no longer stands. */
  readonly onTrain: FailureWatch["see"];
  /** Records this result too, and waits for the others. */
  finish(result: ResultEntry | null): Promise<void>;
}

export function createRefusalRecorder(
  store: TaskStore,
  queue: Queue,
  signal: AbortSignal,
): RefusalRecorder {
  const noticed = new Set<number>();
  let pending = Promise.resolve();
  async function record(entry: ResultEntry | null): Promise<void> {
    if (entry && !entry.message.landed) await recordResult(store, taskQueueOf(queue), entry);
  }
  function recordLater(event: () => Promise<Extract<TaskEvent, { key: TicketKey }>>): void {
    pending = pending.then(async () => recordForTicket(store, taskQueueOf(queue), await event()))
      .catch(() => {});
  }
  let failing: Car | null = null;
  function endFailure(): void {
    const key = failing?.ticket.message;
    failing = null;
    if (key) recordLater(() => Promise.resolve({ kind: "recovered", key }));
  }
  return {
    onTrain(train, board, branch) {
      const lone = loneFailureOf(train, branch?.snapshot.tip ?? null);
      if (lone?.car.number !== failing?.number) endFailure();
      if (lone && !failing && board.age(lone.run.startedAt) >= ALERT_AFTER_MS) {
        const { car, run } = lone;
        failing = car;
        recordLater(async () => {
          const output = excerptOf(await board.report(run, signal).catch(() => ""));
          return { kind: "alerted", key: car.ticket.message, alert: "failing", output };
        });
      }
      return Promise.resolve();
    },
    notice(snapshot, tickets) {
      if (failing && hasResult(snapshot, failing.number)) endFailure();
      for (const ticket of tickets) {
        if (noticed.has(ticket) || !hasResult(snapshot, ticket)) continue;
        noticed.add(ticket);
        pending = pending.then(() => findResult(queue, snapshot, ticket, signal)).then(record)
          .catch(() => void noticed.delete(ticket));
      }
    },
    finish(result) {
      if (result) endFailure();
      return pending.then(() => record(result)).catch(() => {});
    },
  };
}
