/** Reads the tasks that a command asks about. */
import { readDecisions } from "../../chain/decisions.ts";
import { deriveTasks, type Ledger, ledgerOf } from "./derive.ts";
import { type LedgerOptions, type QueueView, readRange } from "./read.ts";

/** The tasks that a ledger must have, beside all unfinished ones. It may have others too. */
export interface Selection {
  readonly tickets?: readonly number[] | undefined;
  readonly key?: string | undefined;
  /** Those whose fate depends on this ticket or a later one. */
  readonly from?: number | undefined;
}

/** @throws `corrupt-chain` */
export function readLedger(view: QueueView, options: LedgerOptions & Selection): Promise<Ledger> {
  return readSince(view, [0], options);
}

/** What has happened since the oldest of some tickets. Their tasks may lack earlier tickets and parents. */
export async function readSince(
  view: QueueView,
  tickets: readonly number[],
  options: LedgerOptions,
): Promise<Ledger> {
  const { records, first, queue } = await readRange(view, Math.min(...tickets), options);
  const { decisions } = await readDecisions(queue, view.snapshot, options.signal);
  return ledgerOf(deriveTasks({ ...records, decisions }), first);
}
