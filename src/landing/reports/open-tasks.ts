/** Selects the results of open tasks, for `log --open` and the report. */
import { numberOf } from "../chain/chain.ts";
import type { Need } from "../tasks/ledger/derive.ts";
import {
  type LedgerOptions,
  type QueueView,
  readLedger,
  windowStart,
} from "../tasks/ledger/read.ts";
import type { Finished } from "./history.ts";

export type OpenResult = Finished & { readonly number: number; readonly needs: Need };

/** @param finished the newest results of the snapshot, newest first */
export async function openAmong(
  view: QueueView,
  finished: readonly Finished[],
  options: LedgerOptions,
): Promise<OpenResult[]> {
  if (finished.length === 0) return [];
  const from = Math.min(windowStart(view.snapshot), numberOf(finished.at(-1)!.result));
  const ledger = await readLedger(view, { ...options, from });
  return finished.flatMap((one) => {
    const task = ledger.taskOf(numberOf(one.result));
    if (!task?.needs || task.last.ticket !== numberOf(one.result)) return [];
    return { ...one, number: task.number, needs: task.needs };
  });
}
