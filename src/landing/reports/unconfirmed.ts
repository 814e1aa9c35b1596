/** Reads the failures that `status` shows before their tickets have a result. */
import { numberOf } from "../queue/chain/chain.ts";
import type { Queue } from "../queue/chain/snapshot.ts";
import type { UnconfirmedFailure } from "../checks/runs/failure-notice.ts";
import { openLanes } from "../lander/train/lanes.ts";
import type { Train } from "../lander/train/train.ts";
import { suspicionOf, unconfirmedFailure } from "../lander/train/unconfirmed.ts";

const MAX_FAILURES = 3;

/** @param own the tickets whose failures come first */
export async function unconfirmedFailures(
  queue: Queue,
  train: Train,
  own: readonly number[],
  signal: AbortSignal = new AbortController().signal,
): Promise<UnconfirmedFailure[]> {
  const tickets = [...own, ...train.places.map(({ ticket }) => numberOf(ticket))];
  const suspicions = tickets.flatMap((ticket) => suspicionOf(train, ticket) ?? []);
  const distinct = [...new Map(suspicions.map((one) => [one.run, one])).values()];
  const lanes = openLanes(queue, () => {});
  return await Promise.all(
    distinct.slice(0, MAX_FAILURES).map(async (one) =>
      unconfirmedFailure(one, one.run.local?.report ?? await lanes.report(one.run, signal))
    ),
  );
}
