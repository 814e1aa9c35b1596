/** Gives each waiting car a run, front to back in batches. */
import { isCovered, type Layout, type Range } from "./ranges.ts";

export interface Covering {
  /** The ranges that have a run. */
  readonly taken: readonly Range[];
  /** The cars from this index on get no run yet. */
  readonly end: number;
  readonly batch: number;
  /** A last batch that is not full waits for more tickets. */
  readonly isGathering: boolean;
}

export function cover(layout: Layout, { taken, end, batch, isGathering }: Covering): Range[] {
  const added: Range[] = [];
  for (let start = 0; start < end; start++) {
    if (isCovered(taken, start) || isCovered(added, start)) continue;
    const behind = taken.map(([from]) => from).filter((from) => from > start);
    if (isGathering && behind.length === 0 && end - start < batch) break;
    added.push(layout.fit([start, Math.min(end, start + batch, ...behind)]));
  }
  return added;
}
